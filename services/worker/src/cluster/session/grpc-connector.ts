import { type NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import type { DispatcherMethods, SessionResponse } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { DispatcherConnector, DispatcherStream } from './session-ports.ts';

/** Opens sessions over gRPC: a connection of its own for each, so that ending the session ends everything. */
export class GrpcDispatcherConnector implements DispatcherConnector {
  private readonly credentials: NodeCredentials;
  private readonly onRefused: () => void;

  /** `onRefused` is called when a manager does not accept the node's certificate. */
  constructor(credentials: NodeCredentials, onRefused: () => void = () => {}) {
    this.credentials = credentials;
    this.onRefused = onRefused;
  }

  connect(address: string): DispatcherStream {
    const channel = new RpcChannel({ address, credentials: this.credentials, keepConnected: false });
    const stream = channel.client<DispatcherMethods>('Dispatcher').session({});
    const { rootCertificatePem } = this.credentials.identity;
    // End the session when the roots change. It was authenticated under the old root, which will soon be refused.
    const unfollow = this.credentials.onUpdate(() => {
      if (this.credentials.identity.rootCertificatePem !== rootCertificatePem) stream.cancel();
    });
    return {
      write: (request) => stream.write(request),
      responses: this.noticingRefusal(stream.responses),
      cancel: () => {
        unfollow();
        stream.cancel();
        channel.close();
      },
    };
  }

  private async *noticingRefusal(responses: AsyncIterable<SessionResponse>): AsyncIterable<SessionResponse> {
    try {
      yield* responses;
    } catch (error) {
      if (error instanceof RpcError && error.code === 'permission-denied') this.onRefused();
      throw error;
    }
  }
}
