import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { MANAGER_NODE_OPTIONS } from './manager-node-options.ts';
import type { LoopDelay, PhaseCost, ScaleResult, ScaleScenario, ScaleTotals, TaskBytes } from './scale-scenario.ts';

const FOLLOWERS = 2;
/** A run ends after this long, done or not. */
const RUN_MINUTES = 15;
/** With the simulated workers and what is on its way to them, a run stays within 12 GB. */
const HEAP_MIB_MAX = 8_192;

/** Nodes and tasks double from line to line; then large ones, with constraints and without. */
const SITUATIONS: readonly Omit<ScaleScenario, 'followers'>[] = [
  { nodes: 1_000, tasks: 15_000, constrained: false },
  { nodes: 1_000, tasks: 30_000, constrained: false },
  { nodes: 2_000, tasks: 30_000, constrained: false },
  { nodes: 2_000, tasks: 60_000, constrained: false },
  { nodes: 5_000, tasks: 60_000, constrained: true },
  { nodes: 5_000, tasks: 150_000, constrained: false },
  { nodes: 10_000, tasks: 150_000, constrained: false },
];

/**
 * A whole leader at scale: Raft with its encrypted and synced log, store, controllers and dispatcher. Two followers and
 * the simulated workers run in other processes. With `--nodes` and `--tasks` only that situation is run. `--alone`
 * leaves out the followers, which otherwise compete with the leader for the machine's cores.
 * `--grace` says how many seconds a node may be silent, for a machine that keeps simulated workers waiting; `--minutes`
 * when a run ends, finished or not.
 */
export async function benchScale(args: readonly string[] = []): Promise<void> {
  const { situations, minutes } = readOptions(args);
  console.log('\nScale: managers with their logs on disk, and simulated workers');
  for (const situation of situations) report(situation, await runApart(situation, minutes));
}

function readOptions(args: readonly string[]): { situations: readonly ScaleScenario[]; minutes: number } {
  const { values } = parseArgs({
    args: [...args],
    options: {
      nodes: { type: 'string' },
      tasks: { type: 'string' },
      grace: { type: 'string' },
      minutes: { type: 'string', default: String(RUN_MINUTES) },
      constrained: { type: 'boolean', default: false },
      alone: { type: 'boolean', default: false },
    },
  });
  const minutes = toCount(values.minutes, 'minutes');
  const followers = values.alone ? 0 : FOLLOWERS;
  if (values.nodes === undefined && values.tasks === undefined) {
    return { situations: SITUATIONS.map((situation) => ({ ...situation, followers })), minutes };
  }
  const nodes = toCount(values.nodes ?? '1000', 'nodes');
  const tasks = toCount(values.tasks ?? '30000', 'tasks');
  const grace = values.grace === undefined ? {} : { graceMs: toCount(values.grace, 'grace') * 1_000 };
  return { situations: [{ nodes, tasks, followers, constrained: values.constrained, ...grace }], minutes };
}

function toCount(text: string, name: string): number {
  const count = Number(text);
  if (Number.isSafeInteger(count) && count > 0) return count;
  throw new Error(`Invalid value "${text}" for --${name}. Use a positive number.`);
}

async function runApart(situation: ScaleScenario, minutes: number): Promise<Outcome> {
  const program = createRequire(import.meta.url).resolve('./scale-run.ts');
  await using directory = await mkdtempDisposable(join(tmpdir(), 'skep-scale-'));
  const child = spawn(
    process.execPath,
    [
      ...MANAGER_NODE_OPTIONS,
      '--expose-gc',
      `--max-old-space-size=${HEAP_MIB_MAX}`,
      program,
      JSON.stringify(situation),
      String(minutes * 60_000),
      directory.path,
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  const [code] = (await once(child, 'close')) as [number | null];
  if (code !== 0) throw new Error(`the run of ${JSON.stringify(situation)} exited with ${code ?? 'a signal'}`);
  return JSON.parse(output) as Outcome;
}

type Outcome = Partial<ScaleResult> & ScaleTotals;

/** Lines of phases that were not reached are left out. */
function report({ nodes, tasks, constrained }: ScaleScenario, result: Outcome): void {
  const { placed = 0, place, lost = 0, idleShare = 0, rssMiB, rssMaxMiB, heapMiB, taskBytes, followers } = result;
  const perSecond = (durationMs = 1): string => ((placed / durationMs) * 1000).toFixed(0);
  const lines: readonly (readonly [name: string, isReached: unknown, text: string])[] = [
    ['joined', result.join, `${cost(result.join)}, event loop ${late(result.joinDelay)}`],
    ['placed', place, `${placed}: ${perSecond(place?.wallMs)} per second, ${perSecond(place?.cpuMs)} per CPU second`],
    ['create to assigned, all at once', place, `p50 ${ms(result.assignedP50Ms)}, p99 ${ms(result.assignedP99Ms)}`],
    ['all running', result.run, `${cost(result.run)}, event loop ${late(result.placeDelay)}`],
    ['CPU of a follower meanwhile', followers[0] && result.followerCpuMs, ms(result.followerCpuMs)],
    ['bytes per task', taskBytes, bytes(taskBytes)],
    [
      'create to assigned, ten at a time',
      result.single,
      `p50 ${ms(result.singleP50Ms)}, p99 ${ms(result.singleP99Ms)}`,
    ],
    ['idle', result.idleDelay, `${(idleShare * 100).toFixed(1)} % of a core, event loop ${late(result.idleDelay)}`],
    ['10% of the nodes lost', result.downMs, `${lost} tasks; down after ${ms(result.downMs)}`],
    ['all rescheduled and running', result.replace, `${cost(result.replace)}, event loop ${late(result.replaceDelay)}`],
    [
      'all reconnected to a new leader',
      result.takeover,
      `${cost(result.takeover)}, event loop ${late(result.takeoverDelay)}`,
    ],
    ['marked down during failover', result.takeover, `${result.takenForDown} nodes`],
    ['memory', true, `${mib(rssMiB)} resident, ${mib(rssMaxMiB)} peak, ${mib(heapMiB)} heap in use`],
    ['log', true, `${result.transactions} transactions, ${result.conflicts} conflicts, ${result.snapshots} snapshots`],
    ['missing from the event archive', true, `${result.unarchived} transactions`],
    [
      'snapshots of the followers',
      followers[0],
      followers.map((one) => `${one.snapshotsTaken} taken, ${one.snapshotsInstalled} installed`).join('; '),
    ],
    ...result.contacts.map(({ phase, silenceMaxMs, elections }) => {
      return [`followers while ${phase}`, true, `longest silence ${ms(silenceMaxMs)}, ${elections} elections`] as const;
    }),
  ];
  console.log(`\n${nodes} nodes, ${tasks} tasks${constrained ? ', constraint and spread' : ''}`);
  for (const [name, isReached, text] of lines) if (isReached !== undefined) console.log(`  ${name.padEnd(36)}${text}`);
  if (result.unfinished !== '') console.log(`  TIMED OUT: ${result.unfinished}`);
}

function ms(value = 0): string {
  return `${value.toFixed(value < 10 ? 1 : 0)} ms`;
}

function bytes({ log = 0, assignments = 0, snapshot = 0 }: Partial<TaskBytes> = {}): string {
  return `log ${log.toFixed(0)}, assignments ${assignments.toFixed(0)}, snapshot ${snapshot.toFixed(0)}`;
}

function mib(value: number): string {
  return `${value.toFixed(0)} MiB`;
}

function cost(phase?: PhaseCost): string {
  return `${ms(phase?.wallMs)} (${ms(phase?.cpuMs)} CPU)`;
}

function late(delay?: LoopDelay): string {
  return `lag p99 ${ms(delay?.p99Ms)}, max ${ms(delay?.maxMs)}`;
}
