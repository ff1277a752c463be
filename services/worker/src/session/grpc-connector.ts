import { type NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import type { DispatcherMethods } from '@skep/contracts';
import type { DispatcherConnector, DispatcherStream } from './session-ports.ts';

/** Opens sessions over gRPC: a connection of its own for each, so that ending the session ends everything. */
export class GrpcDispatcherConnector implements DispatcherConnector {
  private readonly credentials: NodeCredentials;

  constructor(credentials: NodeCredentials) {
    this.credentials = credentials;
  }

  connect(address: string): DispatcherStream {
    const channel = new RpcChannel({ address, credentials: this.credentials, keepConnected: false });
    const stream = channel.client<DispatcherMethods>('Dispatcher').session({});
    return {
      write: (request) => stream.write(request),
      responses: stream.responses,
      cancel: () => {
        stream.cancel();
        channel.close();
      },
    };
  }
}
