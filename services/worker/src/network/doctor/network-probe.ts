import { createSocket, type Socket } from 'node:dgram';
import { readFile } from 'node:fs/promises';
import { createConnection, createServer, type Server } from 'node:net';
import type { ManagerProbe, NetworkPeer, NetworkProbeReport, PathProbe, ProbeNetwork } from '@skep/contracts';
import type { ReservedRanges } from '@skep/objects';
import type { Clock } from '@skep/ports';
import { meshAddress } from '../model/data-plane-names.ts';
import { encodeMeshFrame } from './mesh-frame.ts';

/** The interval between rounds of datagrams to all peers. */
const ROUND_MS = 200;
/** Enough data for several full-size segments through any tunnel, even with segmentation offload. */
const TCP_BYTES = 256 * 1024;
const TCP_TIMEOUT_MS = 2_000;
/** Headers of IPv4 and UDP. */
const UDP_OVERHEAD_BYTES = 28;
/** The echo server's connection limit. It is more than the number of nodes that ever probe one node. */
const CONNECTIONS_MAX = 256;

/** A node's position in the mesh, for its probes. */
export interface ProbeOrigin {
  readonly ranges: ReservedRanges;
  readonly nodeId: string;
  readonly meshIndex: number;
  readonly meshMtuBytes: number;
  readonly vxlanPort: number;
  readonly alternate?: AlternatePath | undefined;
}

/** During a switch of encryption, the path that the mesh does not use: the tunnels, or clear text. */
export interface AlternatePath {
  readonly source: string;
  /** Node ID -> address. */
  readonly destinations: ReadonlyMap<string, string>;
  /** The size to which probes are padded. */
  readonly packetBytes: number;
}

interface Tally {
  heardSmall: number;
  heardLarge: number;
  answeredSmall: number;
  answeredLarge: number;
  roundTripUs: number;
  tcp: boolean;
  tcpError: string;
  heardOnAlternate?: number;
}

/**
 * One node's part of a diagnosis. It exchanges datagrams with other nodes through the tunnels, echoes data over a TCP
 * connection to each, and connects to the managers' ports. It runs for `durationMs`. Nodes do not begin at the same
 * moment, so it goes on until `patientUntilMs` while its exchange with a peer is incomplete.
 */
export class NetworkProbe {
  private readonly clock: Clock;
  private readonly request: ProbeNetwork;
  private readonly origin: ProbeOrigin;
  private readonly tallies = new Map<string, Tally>();
  private readonly sentAtMs = new Map<string, number>();
  private readonly peers: ReadonlyMap<string, NetworkPeer>;
  /** The addresses that have connected to the echo server. */
  private readonly callers = new Set<string>();
  private readonly patientUntilMs: number;

  constructor(clock: Clock, request: ProbeNetwork, origin: ProbeOrigin, patientUntilMs: number) {
    this.patientUntilMs = patientUntilMs;
    this.clock = clock;
    this.request = request;
    this.origin = origin;
    this.peers = new Map(request.targets.map((target) => [target.nodeId, target]));
  }

  async run(signal: AbortSignal): Promise<Pick<NetworkProbeReport, 'paths' | 'managers' | 'checksumErrors'>> {
    const checksumsBefore = await countChecksumErrors();
    const managers = Promise.all(this.request.managerAddresses.map((address) => probeManager(address)));
    if (this.origin.meshIndex > 0) await this.probePaths(signal);
    return {
      paths: [...this.tallies].map(([nodeId, tally]): PathProbe => ({ nodeId, ...tally })),
      managers: await managers,
      checksumErrors: Math.max(0, (await countChecksumErrors()) - checksumsBefore),
    };
  }

  private async probePaths(signal: AbortSignal): Promise<void> {
    const { durationMs, port, targets } = this.request;
    const own = meshAddress(this.origin.meshIndex, this.origin.ranges);
    for (const { nodeId } of targets) this.tally(nodeId);
    const socket = await listenUdp(own, port);
    let server: Server | undefined;
    let alternateSocket: Socket | undefined;
    try {
      if (this.origin.alternate !== undefined) alternateSocket = await listenUdp(this.origin.alternate.source, 0);
      server = await listenTcp(own, port);
      socket.on('message', (message, from) => this.receive(socket, message, from));
      server.on('connection', ({ remoteAddress = '' }) => this.callers.add(remoteAddress));
      const untilMs = this.clock.monotonicMs() + durationMs;
      const goesOn = (): boolean => {
        const isComplete = targets.every((target) => this.isCompleteWith(target));
        return !signal.aborted && this.clock.monotonicMs() < Math.max(untilMs, isComplete ? 0 : this.patientUntilMs);
      };
      const connections = Promise.all(targets.map((target) => this.probeTcp(target, own, goesOn, signal)));
      for (let round = 0; goesOn(); round += 1) {
        for (const target of targets) {
          if (alternateSocket !== undefined) this.sendOnAlternate(alternateSocket, target);
          this.sendRound(socket, target, round);
        }
        await this.clock.sleep(ROUND_MS, signal);
      }
      await connections;
    } finally {
      socket.close();
      alternateSocket?.close();
      server?.close();
    }
  }

  /** Whether both nodes have what their reports need of each other. */
  private isCompleteWith({ nodeId, meshIndex }: NetworkPeer): boolean {
    const { tcp, heardSmall, heardLarge, answeredSmall, answeredLarge, heardOnAlternate } = this.tally(nodeId);
    const hasCalled = this.callers.has(meshAddress(meshIndex, this.origin.ranges));
    return tcp && hasCalled && ![heardSmall, heardLarge, answeredSmall, answeredLarge, heardOnAlternate].includes(0);
  }

  private sendOnAlternate(socket: Socket, { nodeId, meshIndex: toMeshIndex }: NetworkPeer): void {
    const { meshIndex: fromMeshIndex, ranges, vxlanPort, alternate } = this.origin;
    const address = alternate?.destinations.get(nodeId);
    if (alternate === undefined || address === undefined) return;
    const length = alternate.packetBytes - UDP_OVERHEAD_BYTES;
    const text = `alternate ${this.request.probeId} ${this.origin.nodeId} `.padEnd(length, '.');
    const frame = encodeMeshFrame({ fromMeshIndex, toMeshIndex, port: this.request.port, text }, ranges);
    send(socket, frame, vxlanPort, address);
  }

  private sendRound(socket: Socket, { nodeId, meshIndex }: NetworkPeer, round: number): void {
    for (const size of ['small', 'large'] as const) {
      const key = `${nodeId} ${size} ${round}`;
      this.sentAtMs.set(key, this.clock.monotonicMs());
      const text = `ask ${this.request.probeId} ${this.origin.nodeId} ${size} ${round} `;
      const length =
        size === 'small' ? text.length : Math.max(text.length, this.origin.meshMtuBytes - UDP_OVERHEAD_BYTES);
      send(socket, text.padEnd(length, '.'), this.request.port, meshAddress(meshIndex, this.origin.ranges));
    }
  }

  /**
   * Handles a datagram of the form "ask|answer PROBE-ID NODE-ID SIZE ROUND". Answers are always small, so that a large
   * packet tests one direction at a time. "alternate PROBE-ID NODE-ID" gets no answer.
   */
  private receive(socket: Socket, message: Buffer, from: { readonly address: string; readonly port: number }): void {
    const [what, probeId, nodeId = '', size, round = ''] = message.toString('latin1', 0, 200).split(' ');
    if (probeId !== this.request.probeId || !this.peers.has(nodeId)) return;
    const tally = this.tally(nodeId);
    if (what === 'alternate' && tally.heardOnAlternate !== undefined) tally.heardOnAlternate += 1;
    if (what === 'ask') {
      if (size === 'large') tally.heardLarge += 1;
      else tally.heardSmall += 1;
      send(socket, `answer ${probeId} ${this.origin.nodeId} ${size} ${round} `, from.port, from.address);
      return;
    }
    const sentAtMs = this.sentAtMs.get(`${nodeId} ${size} ${round}`);
    if (what !== 'answer' || sentAtMs === undefined) return;
    if (size === 'large') tally.answeredLarge += 1;
    else tally.answeredSmall += 1;
    const roundTripUs = Math.max(1, Math.round((this.clock.monotonicMs() - sentAtMs) * 1_000));
    tally.roundTripUs = tally.roundTripUs === 0 ? roundTripUs : Math.min(tally.roundTripUs, roundTripUs);
  }

  /** Retries until it succeeds or time runs out, because the peer may start listening a moment later. */
  private async probeTcp(target: NetworkPeer, own: string, goesOn: () => boolean, signal: AbortSignal): Promise<void> {
    const tally = this.tally(target.nodeId);
    while (!tally.tcp && goesOn()) {
      tally.tcpError = await echoBytes(meshAddress(target.meshIndex, this.origin.ranges), this.request.port, own);
      tally.tcp = tally.tcpError === '';
      if (!tally.tcp) await this.clock.sleep(ROUND_MS, signal);
    }
  }

  private tally(nodeId: string): Tally {
    let tally = this.tallies.get(nodeId);
    if (tally === undefined) {
      tally = {
        heardSmall: 0,
        heardLarge: 0,
        answeredSmall: 0,
        answeredLarge: 0,
        roundTripUs: 0,
        tcp: false,
        tcpError: '',
        ...(this.origin.alternate?.destinations.has(nodeId) === true && { heardOnAlternate: 0 }),
      };
      this.tallies.set(nodeId, tally);
    }
    return tally;
  }
}

/** Ignores send errors. They show up in the report as missing answers. */
function send(socket: Socket, message: string | Buffer, port: number, address: string): void {
  // Sending to port 0 throws, and a datagram may name that as its source.
  if (port !== 0) socket.send(message, port, address, () => undefined);
}

async function listenUdp(address: string, port: number): Promise<Socket> {
  const socket = createSocket('udp4');
  await new Promise<void>((resolve, reject) => {
    socket.once('error', reject);
    socket.bind({ address, port, exclusive: true }, () => resolve());
  });
  socket.on('error', () => undefined);
  return socket;
}

/** Starts an echo server. */
async function listenTcp(address: string, port: number): Promise<Server> {
  const server = createServer((connection) => {
    connection.on('error', () => connection.destroy());
    connection.setTimeout(TCP_TIMEOUT_MS, () => connection.destroy());
    connection.pipe(connection);
  });
  server.maxConnections = CONNECTIONS_MAX;
  await new Promise<void>((resolve, reject) => {
    // This listener stays attached, so that errors of later accepts are handled too.
    server.on('error', reject);
    server.listen({ host: address, port }, () => resolve());
  });
  return server;
}

/** Sends data to the echo server. Resolves to why it did not come back, or to an empty string if it did. */
function echoBytes(host: string, port: number, localAddress: string): Promise<string> {
  return new Promise((resolve) => {
    let received = 0;
    const connection = createConnection({ host, port, localAddress }, () => connection.write(Buffer.alloc(TCP_BYTES)));
    const end = (error: string): void => {
      connection.destroy();
      resolve(error);
    };
    connection.setTimeout(TCP_TIMEOUT_MS, () => end(`timed out after ${received} of ${TCP_BYTES} bytes`));
    connection.on('data', (chunk) => {
      received += chunk.length;
      if (received >= TCP_BYTES) end('');
    });
    connection.on('error', (error) => end(error.message));
    connection.on('close', () => end(`closed after ${received} of ${TCP_BYTES} bytes`));
  });
}

function probeManager(address: string): Promise<ManagerProbe> {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '');
  return new Promise<ManagerProbe>((resolve) => {
    const connection = createConnection({ host, port: Number(address.slice(colon + 1)) });
    const end = (error: string): void => {
      connection.destroy();
      resolve({ address, error });
    };
    connection.setTimeout(TCP_TIMEOUT_MS, () => end(`no answer within ${TCP_TIMEOUT_MS} ms`));
    connection.on('connect', () => end(''));
    connection.on('error', (error) => end(error.message));
  }).catch((error: unknown) => ({ address, error: String(error) }));
}

/** The total checksum errors of IP, ICMP, TCP and UDP since boot. */
async function countChecksumErrors(): Promise<number> {
  let text: string;
  try {
    text = await readFile('/proc/self/net/snmp', 'utf8');
  } catch {
    return 0;
  }
  const lines = text.split('\n');
  let sum = 0;
  for (let index = 0; index + 1 < lines.length; index += 2) {
    const column = lines[index]?.split(' ').indexOf('InCsumErrors') ?? -1;
    if (column > 0) sum += Number(lines[index + 1]?.split(' ')[column] ?? 0);
  }
  return sum;
}
