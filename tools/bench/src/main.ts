/**
 * `npm run bench [-- NAME… OPTION…]`: figures beside a peer, in one run on one machine. Not a test: nothing fails by
 * being slow. The ratios are the result; absolute figures are this machine's.
 */
import { dirname } from 'node:path';
import { condaForgeProgram, DATA_PLANE_PACKAGES, forgetClientSettings, probeMachine } from '@skep/testing';
import { benchAttachments } from './attachments.ts';
import { benchBackups } from './backups.ts';
import { parseBenchOptions } from './bench-options.ts';
import { benchCli } from './cli.ts';
import { benchDashboard } from './dashboard.ts';
import { benchHealthCheck, benchProjectFolder } from './deploys.ts';
import { benchDockerLists } from './docker-lists.ts';
import { benchFailover } from './failover.ts';
import { benchIdle } from './idle.ts';
import { benchImageCopies } from './image-copies.ts';
import { benchIngress } from './ingress.ts';
import { benchLaptop } from './laptop.ts';
import { benchLogWrites } from './log-writes.ts';
import { benchLostNode } from './lost-node.ts';
import { describeMachine } from './machine.ts';
import { benchMemory } from './memory.ts';
import { benchStalls } from './stalls.ts';
import { benchNetwork } from './network.ts';
import { benchLongOutage, benchOutages } from './outages.ts';
import { benchPlacements } from './placements.ts';
import { benchProgramming } from './programming.ts';
import { benchReads } from './reads.ts';
import { benchRecipes } from './recipes.ts';
import { benchReplicas } from './replicas.ts';
import { benchRollingUpdate } from './rolling-update.ts';
import { benchRollouts } from './rollouts.ts';
import { benchScale } from './scale.ts';
import { benchSnapshot } from './snapshot.ts';
import { benchVolumeMove } from './volume-move.ts';
import { benchSwarm, benchWrites } from './writes.ts';

/** What the name `release` stands for. These print Markdown, for this tree, the previous release and Docker Swarm. */
const RELEASE = {
  machine: describeMachine,
  'health-check': benchHealthCheck,
  'project-folder': () => benchProjectFolder(parseBenchOptions(options)),
  'rolling-update': () => benchRollingUpdate(parseBenchOptions(options)),
  'lost-node': () => benchLostNode(parseBenchOptions(options)),
  replicas: () => benchReplicas(parseBenchOptions(options)),
  cli: () => benchCli(parseBenchOptions(options)),
  laptop: () => benchLaptop(parseBenchOptions(options)),
  idle: benchIdle,
};

const BENCHMARKS: Readonly<Record<string, () => Promise<void>>> = {
  ...RELEASE,
  log: benchLogWrites,
  writes: benchWrites,
  reads: benchReads,
  swarm: benchSwarm,
  'docker-lists': benchDockerLists,
  stalls: benchStalls,
  attachments: benchAttachments,
  memory: benchMemory,
  placements: benchPlacements,
  scale: () => benchScale(options),
  dashboard: () => benchDashboard(options),
  failover: benchFailover,
  network: () => benchNetwork(parseBenchOptions(options)),
  ingress: benchIngress,
  programming: benchProgramming,
  recipes: () => benchRecipes(options),
  rollouts: () => benchRollouts(parseBenchOptions(options)),
  snapshot: benchSnapshot,
  backups: () => benchBackups(options),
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
const PACKAGES = [
  'etcd-server',
  'gcc',
  'libc6-dev',
  'wrk',
  'haproxy',
  'nginx-light',
  'libnginx-mod-stream',
  'rsync',
  'restic',
];

/** Options belong to the benchmark before them. */
const firstOption = process.argv.findIndex((argument) => argument.startsWith('--'));
const wanted = process.argv
  .slice(2, firstOption === -1 ? undefined : firstOption)
  .flatMap((name) => (name === 'release' ? Object.keys(RELEASE) : name));
const options = firstOption === -1 ? [] : process.argv.slice(firstOption);
const names = ['release', ...Object.keys(BENCHMARKS)].join(', ');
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
forgetClientSettings();
// Node.js would parse these certificates at each start.
delete process.env['NODE_EXTRA_CA_CERTS'];
process.env['SKEP_TEST_ENGINE'] ||= 'current';
if (wanted.length === 0 || wanted.some((name) => !WITHOUT_LAB.has(name))) {
  const obstacle = await probeMachine([...DATA_PLANE_PACKAGES, ...PACKAGES]);
  if (obstacle !== undefined) {
    process.stderr.write(`${obstacle}\n`);
    process.exit(2);
  }
  const docker = await condaForgeProgram('docker', 'docker-cli');
  if (docker === undefined) process.exit(2);
  process.env['PATH'] += `:${dirname(docker)}`;
}
for (const [name, run] of Object.entries(BENCHMARKS)) {
  if (wanted.includes(name) || (wanted.length === 0 && !ONLY_WHEN_ASKED.has(name))) await run();
}
