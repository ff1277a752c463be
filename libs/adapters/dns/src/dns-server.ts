import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { createServer, type Server, type Socket } from 'node:net';
import type { Logger } from '@skep/ports';
import { Forwarder } from './forwarder.ts';
import {
  addressRecords,
  type DnsQuery,
  type DnsQuestion,
  type DnsReply,
  encodeFound,
  encodeQuery,
  encodeReply,
  isNoSuchName,
  parseQuery,
} from './message.ts';

/** What to do with a query. */
export type DnsAnswer =
  /** The name is known here, with these of each kind; nothing of the kind asked for stands for "it exists". */
  | {
      readonly kind: 'known';
      /** For A and AAAA. */
      readonly addresses: readonly string[];
      /** For SRV; the addresses behind the targets go with them. */
      readonly locations?: readonly {
        readonly target: string;
        readonly port: number;
        readonly addresses: readonly string[];
      }[];
      /** For PTR. */
      readonly names?: readonly string[];
    }
  | { readonly kind: 'no-such-name' }
  /**
   * Ask these servers, in turn: "10.0.0.2", or "10.0.0.2#5353" for another port than 53. `relatives` are what the name
   * stands for, the first that is known, if it is none by itself: when nothing is in the domain of its last word.
   */
  | { readonly kind: 'forward'; readonly servers: readonly string[]; readonly relatives?: readonly string[] }
  /** Ask these servers for each of the names, in turn, until one is known; the name asked for is an alias of that. */
  | { readonly kind: 'search'; readonly names: readonly string[]; readonly servers: readonly string[] }
  | { readonly kind: 'failure' };

/** Decides on a query, based on its sender. May take its time; the server bounds how many are under way. */
type DnsResolver = (question: DnsQuestion, clientAddress: string, signal: AbortSignal) => Promise<DnsAnswer>;

export interface DnsServerOptions {
  readonly resolve: DnsResolver;
  readonly logger: Logger;
  /** How long a client may keep what it is told. */
  readonly ttlSeconds: number;
  readonly port?: number;
}

/** Queries that may wait for their answer at once; further UDP ones are dropped, and their clients ask again. */
const QUERIES_MAX = 1_024;

/** Connections at once; each holds one query at a time. */
const CONNECTIONS_MAX = 256;

/** A connection that says nothing for this long is closed. */
const CONNECTION_IDLE_MS = 10_000;

const TCP_BYTES_MAX = 65_535;

/** A client that keeps asking and leaves this much of the answers unread is disconnected. */
const UNREAD_BYTES_MAX = 2 * TCP_BYTES_MAX;

/** Search domains tried for one word: as many as the C library takes (resolv.conf(5) had a limit of 6). */
const SEARCHED_NAMES_MAX = 6;

interface Endpoint {
  readonly udp: UdpSocket;
  readonly tcp: Server;
}

/**
 * A DNS server for containers: answers from a callback, and forwards the queries that it cannot answer. Listens by UDP
 * and TCP on a set of addresses that may change while it runs. Keeps no cache: answers are made from what the caller
 * has in memory.
 */
export class DnsServer {
  private readonly options: DnsServerOptions;
  private readonly endpoints = new Map<string, Endpoint>();
  private readonly connections = new Set<Socket>();
  private readonly forwarder = new Forwarder();
  private readonly stopping = new AbortController();
  private failedAddresses: ReadonlyMap<string, string> = new Map();
  private underWay = 0;
  /** Rises with each answer, so that the order of several addresses goes round among clients. */
  private rotation = 0;

  constructor(options: DnsServerOptions) {
    this.options = options;
  }

  /** The addresses it listens on. */
  get addresses(): readonly string[] {
    return [...this.endpoints.keys()];
  }

  /** The addresses that it is to listen on and can't, each with the error. */
  get failures(): ReadonlyMap<string, string> {
    return this.failedAddresses;
  }

  /**
   * Listens on exactly these addresses. Those that cannot be had are reported and left out; the caller tries again when
   * it next has a reason to.
   */
  async listenOn(addresses: readonly string[]): Promise<void> {
    const wanted = new Set(addresses);
    for (const [address, endpoint] of this.endpoints) {
      if (wanted.has(address)) continue;
      this.endpoints.delete(address);
      // A server closes only after its last connection, which a client could keep open for ever.
      for (const connection of this.connections) if (connection.localAddress === address) connection.destroy();
      await closeEndpoint(endpoint);
    }
    const failures = new Map<string, string>();
    for (const address of wanted) {
      if (this.endpoints.has(address) || this.stopping.signal.aborted) continue;
      try {
        this.endpoints.set(address, await this.open(address));
      } catch (error) {
        failures.set(address, String(error));
        this.options.logger.warn('dns.listen-failed', { address, error: String(error) });
      }
    }
    this.failedAddresses = failures;
  }

  /** Stops listening and gives up what is under way. The server is of no use afterwards. */
  async close(): Promise<void> {
    this.stopping.abort();
    for (const connection of this.connections) connection.destroy();
    const endpoints = [...this.endpoints.values()];
    this.endpoints.clear();
    await Promise.all(endpoints.map(closeEndpoint));
  }

  private async open(address: string): Promise<Endpoint> {
    const port = this.options.port ?? 53;
    const udp = createSocket('udp4');
    const tcp = createServer((connection) => this.serveConnection(connection));
    tcp.maxConnections = CONNECTIONS_MAX;
    try {
      await new Promise<void>((resolve, reject) => {
        udp.once('error', reject);
        udp.bind({ address, port, exclusive: true }, resolve);
      });
      const boundPort = udp.address().port;
      await new Promise<void>((resolve, reject) => {
        tcp.once('error', reject);
        tcp.listen({ host: address, port: boundPort, exclusive: true }, resolve);
      });
    } catch (error) {
      await closeEndpoint({ udp, tcp });
      throw error;
    }
    udp.removeAllListeners('error');
    const onError = (error: Error): void =>
      this.options.logger.warn('dns.socket-error', { address, error: error.message });
    udp.on('error', onError);
    tcp.on('error', onError);
    udp.on('message', (message, client) => {
      // Also when no answer can be sent at all, as to source port 0.
      this.serveDatagram(address, message, client.address, client.port).catch((error) => this.noteUnanswered(error));
    });
    return { udp, tcp };
  }

  /** `own` is the address that was asked. It may be given up before there is an answer, which then nobody waits for. */
  private async serveDatagram(own: string, message: Uint8Array, address: string, port: number): Promise<void> {
    const answer = await this.answer(message, 'udp', address);
    // A failed send means the client is gone, and it will not ask why.
    if (answer !== undefined) this.endpoints.get(own)?.udp.send(answer, port, address, () => undefined);
  }

  private noteUnanswered(error: unknown): void {
    this.options.logger.debug('dns.query-dropped', { error: String(error) });
  }

  private serveConnection(connection: Socket): void {
    const clientAddress = connection.remoteAddress ?? '';
    let received = Buffer.alloc(0);
    let isBusy = false;
    const serveNext = async (): Promise<void> => {
      const length = received.length < 2 ? undefined : received.readUInt16BE(0);
      if (isBusy || length === undefined || received.length < length + 2) return;
      isBusy = true;
      const message = received.subarray(2, length + 2);
      received = received.subarray(length + 2);
      const answer = await this.answer(message, 'tcp', clientAddress);
      isBusy = false;
      if (answer === undefined || connection.destroyed || connection.writableLength > UNREAD_BYTES_MAX) {
        connection.destroy();
        return;
      }
      const prefix = Buffer.alloc(2);
      prefix.writeUInt16BE(answer.length, 0);
      connection.write(Buffer.concat([prefix, answer]));
      serve();
    };
    const serve = (): void => {
      serveNext().catch((error: unknown) => {
        this.noteUnanswered(error);
        connection.destroy();
      });
    };
    this.connections.add(connection);
    connection.setTimeout(CONNECTION_IDLE_MS, () => connection.destroy());
    connection.on('error', () => connection.destroy());
    connection.once('close', () => this.connections.delete(connection));
    connection.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length > TCP_BYTES_MAX * 2) connection.destroy();
      else serve();
    });
  }

  private async answer(
    message: Uint8Array,
    protocol: 'udp' | 'tcp',
    clientAddress: string,
  ): Promise<Uint8Array | undefined> {
    const query = parseQuery(message);
    if (query === undefined || this.underWay >= QUERIES_MAX) return undefined;
    this.underWay += 1;
    try {
      const answer = await this.options.resolve(query.question, clientAddress, this.stopping.signal);
      return await this.carryOut(answer, query, message, protocol);
    } catch (error) {
      this.options.logger.warn('dns.answer-failed', { name: query.question.name, error: String(error) });
      return this.reply(query, protocol, { code: 'failure', records: [] });
    } finally {
      this.underWay -= 1;
    }
  }

  private async carryOut(
    answer: DnsAnswer,
    query: DnsQuery,
    message: Uint8Array,
    protocol: 'udp' | 'tcp',
  ): Promise<Uint8Array> {
    switch (answer.kind) {
      case 'known':
        return this.reply(query, protocol, { code: 'ok', ...this.recordsFor(query.question.type, answer) });
      case 'no-such-name':
        return this.reply(query, protocol, { code: 'no-such-name', records: [] });
      case 'failure':
        return this.reply(query, protocol, { code: 'failure', records: [] });
      case 'forward':
        return await this.forward(answer, query, message, protocol);
      case 'search':
        return await this.search(answer, query, protocol);
    }
  }

  /**
   * C libraries differ on whether a name with dots may be relative: glibc searches for one that does not exist, musl
   * does not. Nothing in a question says which it is. But no name exists in a top-level domain that does not, so there
   * nobody can have meant the name as it stands, and everywhere else the domain's own word holds (RFC 8020).
   */
  private async forward(
    { servers, relatives = [] }: Extract<DnsAnswer, { kind: 'forward' }>,
    query: DnsQuery,
    message: Uint8Array,
    protocol: 'udp' | 'tcp',
  ): Promise<Uint8Array> {
    const { signal } = this.stopping;
    const answer = await this.forwarder.forward(message, protocol, servers, signal);
    if (answer === undefined) return this.reply(query, protocol, { code: 'failure', records: [] });
    if (relatives.length === 0 || !isNoSuchName(answer)) return answer;
    const topLevel = encodeQuery(query.question.name.replace(/^.*\./, ''), 'NS');
    const domain = await this.forwarder.forward(topLevel, 'udp', servers, signal);
    if (domain === undefined || !isNoSuchName(domain)) return answer;
    return await this.search({ kind: 'search', names: relatives, servers }, query, protocol);
  }

  private async search(
    { names, servers }: Extract<DnsAnswer, { kind: 'search' }>,
    query: DnsQuery,
    protocol: 'udp' | 'tcp',
  ): Promise<Uint8Array> {
    let code: 'no-such-name' | 'failure' = 'no-such-name';
    for (const name of names.slice(0, SEARCHED_NAMES_MAX)) {
      const message = encodeQuery(name, query.question.type);
      const forwarded = await this.forwarder.forward(message, protocol, servers, this.stopping.signal);
      const found = forwarded ? encodeFound(query, name, forwarded, bytesMaxOf(query, protocol)) : 'failure';
      if (typeof found !== 'string') return found;
      // A name that no server could tell of may well exist: the asker is to try again, not to give up.
      if (found === 'failure') code = 'failure';
    }
    return this.reply(query, protocol, { code, records: [] });
  }

  private recordsFor(
    type: string,
    { addresses, locations = [], names = [] }: Extract<DnsAnswer, { kind: 'known' }>,
  ): Pick<DnsReply, 'records' | 'additionals'> {
    switch (type) {
      case 'A':
      case 'AAAA':
        return { records: addressRecords(this.rotate(addresses)).filter((record) => record.type === type) };
      case 'PTR':
        return { records: names.map((target) => ({ type, target })) };
      case 'SRV': {
        const turned = this.rotate(locations);
        return {
          records: turned.map(({ target, port }) => ({ type, target, port })),
          additionals: turned.flatMap(({ target, addresses: behind }) => addressRecords(behind, target)),
        };
      }
      default:
        return { records: [] };
    }
  }

  private reply(query: DnsQuery, protocol: 'udp' | 'tcp', reply: Omit<DnsReply, 'ttlSeconds'>): Uint8Array {
    return encodeReply(query, { ...reply, ttlSeconds: this.options.ttlSeconds }, bytesMaxOf(query, protocol));
  }

  private rotate<T>(items: readonly T[]): readonly T[] {
    if (items.length < 2) return items;
    this.rotation = (this.rotation + 1) % items.length;
    return [...items.slice(this.rotation), ...items.slice(0, this.rotation)];
  }
}

function bytesMaxOf(query: DnsQuery, protocol: 'udp' | 'tcp'): number {
  return protocol === 'tcp' ? TCP_BYTES_MAX : query.udpBytesMax;
}

async function closeEndpoint({ udp, tcp }: Endpoint): Promise<void> {
  await Promise.all([
    new Promise<void>((resolve) => tcp.close(() => resolve())),
    new Promise<void>((resolve) => {
      try {
        udp.close(() => resolve());
      } catch {
        // It never opened.
        resolve();
      }
    }),
  ]);
}
