import { createServer } from 'node:https';
import type { SecureContextOptions } from 'node:tls';
import type { Backend } from '../docker/backend.ts';
import type { DockerServer } from '../docker/docker-server.ts';
import { type Edge, listenOn, remoteAddressOf, serveEdge, type TlsListener } from '../docker/listener.ts';

const REQUEST_DEADLINE_MS = 30_000;

/** The dashboard's port. It asks for no client certificate, because browsers then cancel a WebSocket. */
export class DashboardServer {
  private readonly backend: Backend;
  private readonly dockerApi: Pick<DockerServer, 'dial'>;
  private edge: Promise<Edge<string>> | undefined;

  constructor(backend: Backend, dockerApi: Pick<DockerServer, 'dial'>) {
    this.backend = backend;
    this.dockerApi = dockerApi;
  }

  /** Rejects if the port is taken. */
  listenTls(address: string, context: SecureContextOptions): Promise<TlsListener> {
    const deadlines = { handshakeTimeout: REQUEST_DEADLINE_MS, requestTimeout: REQUEST_DEADLINE_MS };
    const server = createServer({ ...context, ...deadlines, headersTimeout: REQUEST_DEADLINE_MS });
    serveEdge(server, () => (this.edge ??= this.loadEdge()), remoteAddressOf, this.backend.process.logger);
    return listenOn(server, address);
  }

  private async loadEdge(): Promise<Edge<string>> {
    const { createDashboardEdge } = await import('./dashboard-edge.ts');
    return createDashboardEdge(this.backend, (context) => this.dockerApi.dial(context));
  }
}
