import type { IncomingMessage } from 'node:http';
import { type Duplex, Readable } from 'node:stream';
import {
  EngineClient,
  type EngineRequest,
  type EngineResponse,
  exchange,
  upgrading,
} from '@skep/adapter-docker/client';
import { messageOf } from '@skep/base';
import type { TunnelTarget } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import type { Connection } from './connection.ts';

/** Opens a byte stream to a container's standard streams or port, through the manager. */
export async function dialNode(connection: Connection, target: TunnelTarget): Promise<Duplex> {
  const { ByteStream, NO_BYTES } = await import('@skep/adapter-grpc');
  const call = connection.engines.dialNode({});
  await call.write({ target, data: NO_BYTES, end: false });
  return ByteStream.connect(call);
}

/** Opens a connection. If that has `accepted`, it can be used at once, before the manager has accepted it. */
type Connect = () => Promise<Duplex & { readonly accepted?: Promise<void> }>;

/** One Docker Engine at its newest API version, with a connection for each request. Its errors are CliErrors. */
export class RemoteEngine extends EngineClient {
  private readonly connect: Connect;
  private readonly headers: Readonly<Record<string, string>>;

  constructor(connect: Connect, headers: Readonly<Record<string, string>> = {}) {
    super();
    this.connect = connect;
    this.headers = headers;
  }

  /** The cluster's Docker API, with the caller's rights. `nodeId` spares the manager a search of all nodes. */
  static ofCluster(connection: Connection, nodeId?: string): RemoteEngine {
    const dial: Connect = async () => {
      const { ByteStream } = await import('@skep/adapter-grpc');
      return ByteStream.open(connection.dockerApi.dialDockerApi({}));
    };
    return new RemoteEngine(dial, nodeId === undefined ? {} : { 'x-skep-node': nodeId });
  }

  /** The same API for a stack's builds, whose image names then hold for that stack alone. */
  forStack(stack: string): RemoteEngine {
    return new RemoteEngine(this.connect, { ...this.headers, 'x-skep-stack': stack });
  }

  async send(request: EngineRequest): Promise<EngineResponse> {
    const socket = await this.connect();
    const { archive } = request;
    const headers = { ...this.headers, ...request.headers };
    return exchange({ createConnection: () => socket }, { ...request, headers }).catch(async (cause: Error) => {
      const isOfSource = archive instanceof Readable && archive.errored === cause;
      if (isOfSource) throw new CliError('failed', `Cannot read the source: ${cause.message}`, { cause });
      await socket.accepted;
      throw lost(cause);
    });
  }

  /** The response's head, whatever its status. Its body is dropped. */
  async probe(request: EngineRequest): Promise<IncomingMessage> {
    return (await this.send(request)).message.resume();
  }

  /** The raw connection, or undefined if the engine lacks the protocol. Throws CliError if the manager refuses. */
  async tryUpgrade(request: EngineRequest, protocol: string): Promise<Duplex | undefined> {
    const { message, upgraded } = await this.send(upgrading(request, protocol));
    if (message.statusCode === 403 || message.statusCode === 503) throw await this.refusalOf(message);
    if (upgraded === undefined) message.resume();
    return upgraded;
  }

  protected unanswered(cause: unknown): CliError {
    return lost(cause);
  }

  protected refused(status: number, given: string): Error {
    const reason = given || `status ${status}`;
    // A 403 (denied) or a 503 (cluster unavailable) comes from the manager, not an engine, so it gets no prefix.
    const isManagers = given !== '' && (status === 403 || status === 503);
    return new CliError('failed', isManagers ? reason : `The Docker API refused the request: ${reason}`);
  }
}

/** Throws the error of a broken stream as a lost connection. */
export function rethrowAsLost(cause: unknown): never {
  throw lost(cause);
}

function lost(cause: unknown): CliError {
  if (cause instanceof CliError) return cause;
  return new CliError('failed', `The connection to the Docker Engine was lost: ${messageOf(cause)}`, { cause });
}
