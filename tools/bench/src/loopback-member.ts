import { NodeCredentials, RpcServer } from '@skep/adapter-grpc';
import { mustExist } from '@skep/base';
import type { RaftMethods } from '@skep/contracts';
import { GrpcRaftTransport, type RaftNodeOptions } from '@skep/manager/raft-node';
import type { RaftTransportEvents } from '@skep/ports';
import { loneNode } from './lone-member.ts';

/** What a manager's process needs to take part. Plain data, so that it can be sent to a child process. */
export interface MemberIdentity {
  readonly nodeId: string;
  readonly stateDirectory: string;
  readonly pems: ConstructorParameters<typeof NodeCredentials>[0];
}

export interface LoopbackMember {
  readonly options: RaftNodeOptions;
  /** Starts serving Raft messages. Call it once the node has been created from `options`. */
  serve(): void;
}

/**
 * A Raft member with its log on disk and the manager's own transport, gRPC with mutual TLS, on a loopback port.
 * `intercept` can watch or replace what the transport reports to the member.
 */
export async function loopbackMember(
  { nodeId, stateDirectory, pems }: MemberIdentity,
  intercept: (events: RaftTransportEvents) => RaftTransportEvents = (events) => events,
): Promise<LoopbackMember> {
  const alone = loneNode(stateDirectory, { nodeId, address: '' });
  const { logger } = alone;
  const credentials = new NodeCredentials(pems);
  const server = new RpcServer({ logger });
  const { port } = await server.listenTls({ address: '127.0.0.1:0', credentials });
  let transport: GrpcRaftTransport | undefined;
  return {
    options: {
      ...alone,
      self: { nodeId, address: `127.0.0.1:${port}` },
      createTransport: (events, directory) => {
        transport = new GrpcRaftTransport({ events: intercept(events), directory, credentials, logger });
        return transport;
      },
    },
    serve: () => server.addService<RaftMethods>('Raft', mustExist(transport, 'the transport').handlers(), () => {}),
  };
}
