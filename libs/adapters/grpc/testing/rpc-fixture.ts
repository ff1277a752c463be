import type { CaMethods } from '@skep/contracts';
import { type CallContext, type Caller, RpcError, type RpcHandlers } from '@skep/ports';
import { RpcChannel } from '../src/channel.ts';
import { type ChannelCredentials, NodeCredentials } from '../src/credentials.ts';
import { RpcServer, type RpcServerOptions } from '../src/server.ts';
import { MemoryLogger } from './memory-logger.ts';
import type { TestPki } from './pki.ts';

export const DEADLINE = { deadlineMs: 60_000 };

export const allowAll = (): void => undefined;

/** Answers with who asked, as far as the server knows. */
export function echoCaller(record: (context: CallContext) => void = () => undefined): RpcHandlers<CaMethods> {
  return {
    confirmRoot: async () => ({}),
    async getRootCertificate(_request, context) {
      record(context);
      return { certificate: JSON.stringify({ caller: context.caller, forwardedBy: context.forwardedBy }) };
    },
    async issueNodeCertificate() {
      throw new RpcError('unimplemented', 'Not here.');
    },
  };
}

/** What a handler of `echoCaller` knows of the caller behind this channel. */
export async function askCaller(
  channel: RpcChannel,
  forward?: CallContext,
): Promise<{ readonly caller: Caller; readonly forwardedBy?: string }> {
  const options = forward === undefined ? DEADLINE : { ...DEADLINE, forward };
  const { certificate } = await channel.client<CaMethods>('Ca').getRootCertificate({}, options);
  return JSON.parse(certificate) as { caller: Caller; forwardedBy?: string };
}

/** Servers and channels over real TLS on loopback, closed together at the end of a test. */
export class RpcFixture {
  readonly pki: TestPki;
  private readonly channelOptions: { readonly pipelined?: boolean };
  private readonly cleanups: (() => unknown)[] = [];

  constructor(pki: TestPki, channelOptions: { readonly pipelined?: boolean } = {}) {
    this.pki = pki;
    this.channelOptions = channelOptions;
  }

  async startServer(
    add: (server: RpcServer) => void,
    options: Partial<RpcServerOptions> = {},
  ): Promise<{ server: RpcServer; credentials: NodeCredentials; logger: MemoryLogger; address: string }> {
    const logger = new MemoryLogger();
    const server = new RpcServer({ logger, ...options });
    add(server);
    const credentials = new NodeCredentials(await this.pki.issue({ nodeId: 'server', role: 'manager' }));
    const listener = await server.listenTls({ address: '127.0.0.1:0', credentials });
    this.cleanups.push(() => server.stop(0));
    return { server, credentials, logger, address: `127.0.0.1:${listener.port}` };
  }

  connect(address: string, credentials: ChannelCredentials): RpcChannel {
    const channel = new RpcChannel({ address, credentials, ...this.channelOptions });
    this.cleanups.push(() => channel.close());
    return channel;
  }

  /** A channel with a manager's certificate. */
  async connectAsManager(address: string): Promise<RpcChannel> {
    return this.connect(address, new NodeCredentials(await this.pki.issue()));
  }

  async close(): Promise<void> {
    for (const cleanup of this.cleanups.splice(0).reverse()) await cleanup();
  }
}

/** Reads a stream to its end, and says how many messages there were. */
export async function countMessages(messages: AsyncIterable<unknown>): Promise<number> {
  const iterator = messages[Symbol.asyncIterator]();
  let count = 0;
  while (!(await iterator.next()).done) count += 1;
  return count;
}
