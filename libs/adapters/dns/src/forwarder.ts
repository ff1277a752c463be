import { createSocket } from 'node:dgram';
import { createConnection, isIPv6 } from 'node:net';
import { randomInt } from 'node:crypto';
import { timeoutSignal } from '@skep/ports';

/** How long one server may take; glibc gives up on us after 5 s, so two servers get their turn. */
const SERVER_TIMEOUT_MS = 2_000;

/** Servers asked for one query. */
const SERVERS_MAX = 3;

/** Most queries on their way to other servers; a flood of them must not take all of the process's sockets. */
const FORWARDS_MAX = 256;

const DNS_PORT = 53;

/** Where to ask: an address, or one with a port ("127.0.0.1#5353" in the manner of dnsmasq). */
interface Upstream {
  readonly address: string;
  readonly port: number;
}

function parseUpstream(text: string): Upstream {
  const [address = '', port] = text.split('#');
  return { address, port: port === undefined ? DNS_PORT : Number(port) };
}

/** Passes queries on to other servers, one after the other, and their answers back as they are. */
export class Forwarder {
  private underWay = 0;

  /** Undefined when no server answered, or too many queries are under way. */
  async forward(
    query: Uint8Array,
    protocol: 'udp' | 'tcp',
    servers: readonly string[],
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    if (this.underWay >= FORWARDS_MAX) return undefined;
    this.underWay += 1;
    try {
      for (const server of servers.slice(0, SERVERS_MAX)) {
        if (signal.aborted) return undefined;
        const answer = await askOne(query, protocol, parseUpstream(server), signal);
        if (answer !== undefined) return answer;
      }
      return undefined;
    } finally {
      this.underWay -= 1;
    }
  }
}

async function askOne(
  query: Uint8Array,
  protocol: 'udp' | 'tcp',
  server: Upstream,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  // Our own id: the client's could be guessed by whoever made it ask.
  const asked = Buffer.from(query);
  asked.writeUInt16BE(randomInt(65_536), 0);
  const deadline = AbortSignal.any([signal, timeoutSignal(SERVER_TIMEOUT_MS)]);
  const answer = protocol === 'udp' ? await askByUdp(asked, server, deadline) : await askByTcp(asked, server, deadline);
  if (answer === undefined) return undefined;
  const returned = Buffer.from(answer);
  returned.writeUInt16BE(Buffer.from(query).readUInt16BE(0), 0);
  return returned;
}

function askByUdp(query: Buffer, server: Upstream, signal: AbortSignal): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(isIPv6(server.address) ? 'udp6' : 'udp4');
    const finish = (answer: Buffer | undefined): void => {
      signal.removeEventListener('abort', onAbort);
      socket.removeAllListeners();
      socket.on('error', () => undefined);
      socket.close();
      resolve(answer);
    };
    const onAbort = (): void => finish(undefined);
    signal.addEventListener('abort', onAbort, { once: true });
    socket.once('error', () => finish(undefined));
    socket.on('message', (message) => {
      if (message.length >= 12 && message.readUInt16BE(0) === query.readUInt16BE(0)) finish(message);
    });
    // Connected: only that server is heard, and a port nobody listens on is an error at once.
    // Not connect's callback: that is also called when there is no route, in place of the 'error' event.
    socket.once('connect', () => socket.send(query));
    try {
      socket.connect(server.port, server.address);
    } catch {
      finish(undefined);
    }
  });
}

function askByTcp(query: Buffer, server: Upstream, signal: AbortSignal): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const socket = createConnection({ host: server.address, port: server.port });
    let received = Buffer.alloc(0);
    const finish = (answer: Buffer | undefined): void => {
      signal.removeEventListener('abort', onAbort);
      socket.removeAllListeners();
      socket.on('error', () => undefined);
      socket.destroy();
      resolve(answer);
    };
    const onAbort = (): void => finish(undefined);
    signal.addEventListener('abort', onAbort, { once: true });
    socket.once('error', () => finish(undefined));
    socket.once('close', () => finish(undefined));
    socket.once('connect', () => {
      const length = Buffer.alloc(2);
      length.writeUInt16BE(query.length, 0);
      socket.write(Buffer.concat([length, query]));
    });
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length < 2) return;
      const length = received.readUInt16BE(0);
      if (received.length >= length + 2) finish(length >= 12 ? received.subarray(2, length + 2) : undefined);
    });
  });
}
