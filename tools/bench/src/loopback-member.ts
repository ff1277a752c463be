import { join } from 'node:path';
import { NodeCredentials, RpcServer } from '@skep/adapter-grpc';
import { EmbeddedArchive, KeyRing, NodeFileSystem } from '@skep/adapter-log-store';
import { mustExist } from '@skep/base';
import type { RaftMethods } from '@skep/contracts';
import {
  ArchiveFeeds,
  ArchiveHolder,
  GrpcRaftTransport,
  type RaftNode,
  type RaftNodeOptions,
} from '@skep/manager/raft-node';
import type { RaftTransportEvents } from '@skep/ports';
import { DATA_KEY, loneNode } from './lone-member.ts';

const ARCHIVE_LIMITS = { ageMsMax: 24 * 3_600_000, sizeBytesMax: 64 * 1024 * 1024 };

/** What a manager's process needs to take part. Plain data, so that it can be sent to a child process. */
export interface MemberIdentity {
  readonly nodeId: string;
  readonly stateDirectory: string;
  readonly pems: ConstructorParameters<typeof NodeCredentials>[0];
}

export interface LoopbackMember {
  readonly options: RaftNodeOptions;
  /** Runs the node that was created from `options`, and archives its events, until the process ends. */
  run(node: RaftNode): void;
  /** Commits that the archive missed, because it fell behind the store's recent changes. */
  droppedCommits(): number;
}

/**
 * A Raft member with its log and event archive on disk, and the manager's gRPC transport on a loopback port.
 * `intercept` can watch or replace what the transport reports to the member.
 */
export async function loopbackMember(
  { nodeId, stateDirectory, pems }: MemberIdentity,
  intercept: (events: RaftTransportEvents) => RaftTransportEvents = (events) => events,
): Promise<LoopbackMember> {
  const alone = loneNode(stateDirectory, { nodeId, address: '' });
  const { clock, logger } = alone;
  const credentials = new NodeCredentials(pems);
  const server = new RpcServer({ logger });
  const { port } = await server.listenTls({ address: '127.0.0.1:0', credentials });
  let droppedCommits = 0;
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
    run: (store) => {
      server.addService<RaftMethods>('Raft', mustExist(transport, 'the transport').handlers(), () => {});
      const files = { fileSystem: new NodeFileSystem(), directory: join(stateDirectory, 'archive') };
      const dataKeys = (): Promise<KeyRing> => Promise.resolve(KeyRing.of(DATA_KEY));
      const embedded = new EmbeddedArchive({ ...files, ...ARCHIVE_LIMITS, dataKeys, clock, logger });
      const observer = { observeArchiveDrop: (_kind: string, count: number) => void (droppedCommits += count) };
      const feeds = new ArchiveFeeds({ store, embedded, archives: new ArchiveHolder(), clock, logger, observer });
      for (const part of [store, feeds]) void part.run(new AbortController().signal);
    },
    droppedCommits: () => droppedCommits,
  };
}
