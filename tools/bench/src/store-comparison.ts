import { readFileSync } from 'node:fs';
import { RpcChannel } from '@skep/adapter-grpc';
import type { ControlMethods } from '@skep/contracts';
import { type ClusterNode, LabCluster } from '@skep/testing';
import { type LoadResult, measureLoad, median } from './latency.ts';
import { ServiceWriter } from './service-writer.ts';

/** Alternated rounds of both; the median is reported. */
const ROUNDS = 3;
const ROUND_MS = 4_000;
/**
 * Before anything is counted, so that V8 has compiled what runs often, as in a manager that has been up for a while.
 */
const WARM_UP_MS = 10_000;
const WARM_UP_CLIENTS = 64;
/** Of the kernel's clock ticks in /proc (USER_HZ). */
const TICK_MS = 10;

/** The store that ours is compared with. */
export interface Peer {
  readonly name: string;
  /** Of its members; empty when they are not only a store. */
  readonly pids: readonly number[];
  readonly call: (client: number) => Promise<void>;
  close(): void;
}

export interface Comparison {
  readonly name: string;
  readonly clientCounts: readonly number[];
  readonly workerCount: number;
  /** One operation of a client on our side. */
  readonly call: (writer: ServiceWriter, client: number) => Promise<void>;
  /** `value` is as large as what a write of ours carries. */
  readonly startPeer: (cluster: LabCluster, value: Uint8Array) => Promise<Peer>;
}

/** Calls to one of the stores, in one way. */
interface Side {
  readonly name: string;
  readonly pids: readonly number[];
  readonly call: (client: number) => Promise<void>;
}

interface SideResult extends LoadResult {
  /** Of all three members together, for one call; 0 when it was not counted. */
  readonly cpuMs: number;
}

/**
 * Three managers beside a peer of three members on the same machine, driven alternately through a unix socket of the
 * leader or of a member. All keep three copies and sync before they answer. Managers are called in two ways: each call
 * as a stream of HTTP/2, and all calls over one (calls.proto).
 */
export async function compareStores(comparison: Comparison): Promise<void> {
  const { name, clientCounts, workerCount, call } = comparison;
  const cluster = await LabCluster.create({ name: `bench-${name}`, managerCount: 3, workerCount });
  const closing: { close(): void }[] = [];
  try {
    const leader = await leaderOf(cluster);
    const [channel, pipelined] = [false, true].map((pipelined) => {
      const opened = new RpcChannel({ address: `unix://${leader.socketPath}`, pipelined });
      closing.push(opened);
      return opened.client<ControlMethods>('Control');
    });
    if (channel === undefined || pipelined === undefined) throw new Error('no channels');
    const writer = new ServiceWriter(channel);
    const pipelinedWriter = writer.over(pipelined);
    await writer.prepare(Math.max(...clientCounts));
    const peer = await comparison.startPeer(cluster, new Uint8Array(writer.sizeBytes));
    closing.push(peer);
    const pids = cluster.managers.map((manager) => manager.process.pid);
    const sides: readonly Side[] = [
      { name: 'stream/call', pids, call: (client) => call(writer, client) },
      { name: 'one stream', pids, call: (client) => call(pipelinedWriter, client) },
      peer,
    ];
    for (const side of sides) await measureLoad(WARM_UP_CLIENTS, WARM_UP_MS, side.call);
    for (const clients of clientCounts) await compareAt(clients, sides);
  } finally {
    for (const open of closing) open.close();
    await cluster.destroy();
  }
}

/** Prints a line for each side, with its ratios to the last one. */
async function compareAt(clients: number, sides: readonly Side[]): Promise<void> {
  const results = sides.map((): SideResult[] => []);
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const [i, side] of sides.entries()) results[i]?.push(await measureSide(clients, side));
  }
  const medians = results.map(summary);
  const peer = medians.at(-1);
  for (const [i, side] of sides.entries()) {
    const mine = medians[i];
    if (mine === undefined || peer === undefined) continue;
    const ratios = [mine.perSecond / peer.perSecond, mine.p50Ms / peer.p50Ms, mine.p99Ms / peer.p99Ms];
    const [rate, p50, p99] = ratios.map((ratio) => ratio.toFixed(2));
    const what = `  ${String(clients).padStart(3)} clients   ${side.name.padEnd(12)}${describe(mine)}`;
    console.log(`${what}   ratio ${rate}, p50 ${p50}, p99 ${p99}`);
  }
}

async function measureSide(clients: number, side: Side): Promise<SideResult> {
  const before = cpuMs(side.pids);
  let calls = 0;
  const result = await measureLoad(clients, ROUND_MS, (client) => {
    calls += 1;
    return side.call(client);
  });
  return { ...result, cpuMs: (cpuMs(side.pids) - before) / calls };
}

/** User and system time of processes so far; fields 14 and 15 of /proc/pid/stat, counted from behind the name. */
function cpuMs(pids: readonly number[]): number {
  let ticks = 0;
  for (const pid of pids) {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
    ticks += Number(fields[11]) + Number(fields[12]);
  }
  return ticks * TICK_MS;
}

async function leaderOf(cluster: LabCluster): Promise<ClusterNode> {
  const nodes = await cluster.swarmctlJson<
    readonly { description?: { hostname: string }; manager?: { leader: boolean } }[]
  >(['node', 'ls']);
  return cluster.node(nodes.find((node) => node.manager?.leader === true)?.description?.hostname ?? '');
}

function summary(results: readonly SideResult[]): SideResult {
  return {
    perSecond: median(results.map((result) => result.perSecond)),
    p50Ms: median(results.map((result) => result.p50Ms)),
    p99Ms: median(results.map((result) => result.p99Ms)),
    cpuMs: median(results.map((result) => result.cpuMs)),
  };
}

function describe(result: SideResult): string {
  const latency = `p50 ${result.p50Ms.toFixed(2)} p99 ${result.p99Ms.toFixed(2)} ms`;
  const cpu = result.cpuMs > 0 ? ` cpu ${result.cpuMs.toFixed(2)} ms` : '';
  return `${result.perSecond.toFixed(0).padStart(5)}/s ${latency}${cpu}`;
}
