/**
 * `npm run bench [-- NAME… OPTION…]`: figures beside a peer, in one run on one machine. Not a test: nothing fails by
 * being slow. The ratios are the result; absolute figures are this machine's.
 */
import { DATA_PLANE_PACKAGES, probeMachine } from '@skep/testing';
import { benchAttachments } from './attachments.ts';
import { parseBenchOptions } from './bench-options.ts';
import { benchCli } from './cli.ts';
import { benchDashboard } from './dashboard.ts';
import { benchDockerLists } from './docker-lists.ts';
import { benchFailover } from './failover.ts';
import { benchIdle } from './idle.ts';
import { benchImageCopies } from './image-copies.ts';
import { benchIngress } from './ingress.ts';
import { benchLaptop } from './laptop.ts';
import { benchLogWrites } from './log-writes.ts';
import { benchLostNode } from './lost-node.ts';
import { benchMemory } from './memory.ts';
import { benchStalls } from './stalls.ts';
import { benchNetwork } from './network.ts';
import { benchLongOutage, benchOutages } from './outages.ts';
import { benchPlacements } from './placements.ts';
import { benchProgramming } from './programming.ts';
import { benchReads } from './reads.ts';
import { benchReplicas } from './replicas.ts';
import { benchRollingUpdate } from './rolling-update.ts';
import { benchRollouts } from './rollouts.ts';
import { benchScale } from './scale.ts';
import { benchSnapshot } from './snapshot.ts';
import { benchVolumeMove } from './volume-move.ts';
import { benchSwarm, benchWrites } from './writes.ts';

const BENCHMARKS: Readonly<Record<string, () => Promise<void>>> = {
  log: benchLogWrites,
  writes: benchWrites,
  reads: benchReads,
  swarm: benchSwarm,
  'docker-lists': benchDockerLists,
  replicas: benchReplicas,
  'rolling-update': benchRollingUpdate,
  'lost-node': benchLostNode,
  stalls: benchStalls,
  attachments: benchAttachments,
  cli: benchCli,
  laptop: () => benchLaptop(parseBenchOptions(options)),
  idle: benchIdle,
  memory: benchMemory,
  placements: benchPlacements,
  scale: () => benchScale(options),
  dashboard: () => benchDashboard(options),
  failover: benchFailover,
  network: () => benchNetwork(parseBenchOptions(options)),
  ingress: benchIngress,
  programming: benchProgramming,
  rollouts: () => benchRollouts(parseBenchOptions(options)),
  snapshot: benchSnapshot,
  'volume-move': () => benchVolumeMove(options),
  'image-copies': () => benchImageCopies(options),
  outages: benchOutages,
  'long-outage': benchLongOutage,
};

/** These take so long that they run only when named. */
const ONLY_WHEN_ASKED: ReadonlySet<string> = new Set(['long-outage', 'memory']);

/** Those that need neither hosts nor a peer beside them. */
const WITHOUT_LAB: ReadonlySet<string> = new Set(['memory', 'placements', 'scale', 'snapshot']);

/** What benchmarks run beside the lab's own programs. */
const PACKAGES = ['etcd-server', 'gcc', 'libc6-dev', 'wrk', 'haproxy', 'nginx-light', 'libnginx-mod-stream', 'rsync'];

/** Options belong to the benchmark before them. */
const firstOption = process.argv.findIndex((argument) => argument.startsWith('--'));
const wanted = firstOption === -1 ? process.argv.slice(2) : process.argv.slice(2, firstOption);
const options = firstOption === -1 ? [] : process.argv.slice(firstOption);
const names = Object.keys(BENCHMARKS).join(', ');
if (options.includes('--help')) {
  process.stdout.write(
    `npm run bench [-- NAME... [OPTION...]]\n\nBenchmarks: ${names}.\nSee docs/internals/performance.md.\n`,
  );
  process.exit(0);
}
if (wanted.length === 0 && options.length > 0) {
  process.stderr.write(`${options.join(' ')} requires a benchmark name. Choose from: ${names}.\n`);
  process.exit(2);
}
const unknown = wanted.find((name) => !(name in BENCHMARKS));
if (unknown !== undefined) {
  process.stderr.write(`Unknown benchmark "${unknown}". Choose from: ${names}.\n`);
  process.exit(2);
}
if (wanted.length === 0 || wanted.some((name) => !WITHOUT_LAB.has(name))) {
  const obstacle = await probeMachine([...DATA_PLANE_PACKAGES, ...PACKAGES]);
  if (obstacle !== undefined) {
    process.stderr.write(`${obstacle}\n`);
    process.exit(2);
  }
}
for (const [name, run] of Object.entries(BENCHMARKS)) {
  if (wanted.includes(name) || (wanted.length === 0 && !ONLY_WHEN_ASKED.has(name))) await run();
}
