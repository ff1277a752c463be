// `npm run soak`. docs/internals/soak.md describes the method.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { buildTestImage, LabCluster, MemoryProbe, pause, probeMachine, SimRandom, TEST_PACKAGES } from '@skep/testing';
import { ClusterFixture } from '../cluster-fixture.ts';
import { POSTGRES } from '../postgres-service.ts';
import { RCLONE, useS3Repository } from '../s3-server.ts';
import { injectFault } from './faults.ts';
import { checkHistory } from './history.ts';
import { checkLevelOff, SAMPLE_COUNT_MIN } from './level-off.ts';
import { QuorumLoss } from './quorum-loss.ts';
import { ReleaseUser } from './release-user.ts';
import { Resources } from './resources.ts';
import { Run } from './run.ts';
import { Traffic } from './traffic.ts';
import { VolumeUser } from './volume-user.ts';

const USAGE = 'Usage: npm run soak -- [--seed N] [--minutes M] [--keep-logs]';
/** After each round, the cluster comes to rest and its resources are sampled. */
const ROUND_MS = 300_000;
const THINK_MS_MAX = 8_000;
const CALM_MS_MAX = 50_000;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function refuse(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}

function parseOptions(): { seed: number; minutes: number; keepsLogs: boolean } {
  const options = { seed: { type: 'string' }, minutes: { type: 'string' }, 'keep-logs': { type: 'boolean' } } as const;
  try {
    const { values } = parseArgs({ options });
    const [seed, minutes] = [Number(values.seed ?? 1), Number(values.minutes ?? 60)];
    if (![seed, minutes].every((value) => Number.isSafeInteger(value) && value > 0)) throw new RangeError();
    return { seed, minutes, keepsLogs: values['keep-logs'] === true };
  } catch {
    return refuse(`${USAGE}\nN and M are positive integers.`);
  }
}

async function soak(
  run: Run,
  fixture: ClusterFixture,
  memory: MemoryProbe,
  seed: number,
  minutes: number,
): Promise<void> {
  // Each actor has its own generator, so the timing of one does not change the choices of another.
  const randomOf = (actor: number): SimRandom => new SimRandom(seed * 5 + actor);
  const [faults, pauses] = [randomOf(0), randomOf(1)];
  const traffic = new Traffic(run);
  const releases = new ReleaseUser(run, randomOf(2));
  const volumes = new VolumeUser(run, randomOf(3), traffic);
  const quorum = new QuorumLoss(run, fixture, randomOf(4), traffic);
  const resources = new Resources(run, fixture, memory);
  await useS3Repository(run.cluster);
  await resources.warmUp();
  await releases.redeploy();
  await traffic.start();

  const lost = new Set<string>();
  const endMs = performance.now() + minutes * 60_000;
  for (let laterRounds = Math.ceil((minutes * 60_000) / ROUND_MS) - 1; laterRounds >= 0; laterRounds -= 1) {
    const repeat = async (what: string, pauseMsMax: number, step: () => Promise<void>): Promise<void> => {
      const leftMs = (): number => endMs - laterRounds * ROUND_MS - performance.now();
      for (;;) {
        await pause(Math.max(0, Math.min(pauses.nextInt(0, pauseMsMax), leftMs())));
        if (leftMs() < 1_000) return;
        await run.attempt(what, step);
      }
    };
    // Each round starts with a lost quorum: in turn before the users begin, and while they work.
    const losesQuorumAtRest = laterRounds % 2 === 1;
    if (losesQuorumAtRest) await run.attempt('a lost quorum', () => quorum.atRest());
    const injectFaults = async (): Promise<void> => {
      if (!losesQuorumAtRest) {
        await pause(pauses.nextInt(THINK_MS_MAX, CALM_MS_MAX));
        await run.attempt('a lost quorum', () => quorum.duringWork());
      }
      await repeat('a fault', CALM_MS_MAX, () => injectFault(run, fixture, faults));
    };
    await Promise.all([
      repeat('a release', THINK_MS_MAX, () => releases.step()),
      repeat('a volume operation', THINK_MS_MAX, () => volumes.step()),
      injectFaults(),
    ]);
    for (const node of [...run.cluster.managers, ...run.cluster.workers].filter(({ isRunning }) => !isRunning)) {
      run.violate(`${node.name} has exited by itself:\n${node.process.logTail(5)}`);
      await node.start(memory.environment);
    }
    await run.attempt('the end of a round', async () => {
      await traffic.nextWrite();
      await resources.awaitRest();
      await volumes.removeStaleCopies();
    });
    await run.attempt('a sample', () => resources.sample());
    for (const violation of checkHistory(traffic.writes, volumes.restores)) {
      if (!lost.has(violation)) run.violate(violation);
      lost.add(violation);
    }
    const history = { originMs: performance.timeOrigin, writes: traffic.writes, restores: volumes.restores };
    writeFileSync(`${run.cluster.lab.logDirectory}/history.json`, JSON.stringify(history));
  }
  await traffic.stop();
  for (const violation of checkLevelOff(resources.series)) run.violate(violation);
  printSummary(run, traffic, quorum, resources);
}

function printSummary(run: Run, traffic: Traffic, quorum: QuorumLoss, { series, logIndexes }: Resources): void {
  const row = (name: string, ...cells: (string | number)[]): void =>
    say(name.padEnd(50) + cells.map((cell) => `${cell}`.padStart(8)).join(''));
  say('');
  for (const what of [...run.counts.keys()].sort()) row(what, run.counts.get(what) ?? 0);
  row('rows at the end', traffic.writes.at(-1)?.rows.reduce((sum, [from, to]) => sum + to - from, 0) ?? 0);
  for (const [service, ms] of Object.entries(traffic.longestOutageMs)) {
    row(`longest outage of the ${service} (s)`, Math.round(ms / 1_000));
  }
  row('longest recovery from a lost quorum (s)', Math.round(quorum.longestRecoveryMs / 1_000));
  say('');
  row('At rest after round', ...logIndexes.map((_, at) => at + 1));
  row('Raft log index', ...logIndexes);
  for (const { resource, owner, values } of series) row(`${resource} of ${owner}`, ...values);
  if ((series[0]?.values.length ?? 0) < SAMPLE_COUNT_MIN) say('The run was too short to judge these.');
  say(`\nViolations: ${run.violations.length}`);
  for (const violation of run.violations) say(`- ${violation}`);
}

const { seed, minutes, keepsLogs } = parseOptions();
const obstacle = await probeMachine(TEST_PACKAGES);
if (obstacle !== undefined) refuse(obstacle);
if (POSTGRES === undefined || RCLONE === undefined) refuse('Cannot install PostgreSQL and rclone from conda-forge.');
const logDirectory = mkdtempSync('/var/tmp/skep-soak-');
say(`Seed ${seed}, ${minutes} minutes. Logs: ${logDirectory}`);
const fixture = new ClusterFixture();
const memory = new MemoryProbe(logDirectory, { compacts: true });
const { environment } = memory;
const size = { managerCount: 3, workerCount: 3, images: [await buildTestImage()] };
fixture.cluster = await LabCluster.create({ name: `soak-${process.pid}`, logDirectory, environment, ...size });
fixture.cluster.lab.destroyOnExit();
const run = new Run(fixture.cluster, `${logDirectory}/journal.log`);
try {
  await soak(run, fixture, memory, seed, minutes);
} finally {
  fixture.closeChannels();
  await fixture.cluster.destroy();
}
if (run.violations.length > 0 || keepsLogs) say(`The logs stay in ${logDirectory}.`);
else rmSync(logDirectory, { recursive: true });
process.exitCode = run.violations.length > 0 ? 1 : 0;
