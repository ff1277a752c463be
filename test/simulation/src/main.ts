import { messageOf } from '@skep/base';
import { mutationsOf, parseCommandLine, type SimulationRequest } from './command-line.ts';
import { type PlaneResult, simulateControlPlane } from './control-plane/plane-run.ts';
import { isFindingOf, type Mutation } from './mutation-tools.ts';
import { simulateSeeds } from './seed-pool.ts';
import { type RunResult, simulate } from './sim-run.ts';

const PROGRESS_SEEDS = 100;
/** A deliberate bug that this many seeds do not show counts as one the simulator is blind for. */
const MUTATION_SEEDS_MAX = 1_000;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

/** What many seeds have come to, and how fast. */
class Tally {
  failures = 0;
  seeds = 0;
  private readonly marks = new Map<string, number>();
  private readonly startedMs = performance.now();
  private virtualMs = 0;
  private cpuMs = 0;

  take({ virtualMs, markCounts, finding }: Pick<RunResult, 'virtualMs' | 'markCounts' | 'finding'>, cpuMs: number) {
    this.seeds += 1;
    this.virtualMs += virtualMs;
    this.cpuMs += cpuMs;
    for (const [what, times] of markCounts) this.marks.set(what, (this.marks.get(what) ?? 0) + times);
    if (finding !== undefined) this.failures += 1;
  }

  summary(what: string): string {
    const elapsedMs = performance.now() - this.startedMs;
    const ratio = Math.round(this.virtualMs / elapsedMs);
    const cpuRatio = Math.round(this.virtualMs / this.cpuMs);
    const speed = `${ratio}x real time (${cpuRatio}x CPU time)`;
    return `${this.seeds} seeds, ${speed}; ${what}; ${this.failures} failed`;
  }

  get rareEvents(): string {
    return [...this.marks].map(([what, times]) => `${what} ${times}`).join(', ');
  }
}

/** All seeds of a range, with progress. Returns how many failed or could not be judged. */
async function runSeeds(first: number, count: number, mutation: Mutation | undefined): Promise<number> {
  const tally = new Tally();
  const sum = { events: 0, calls: 0, entries: 0, undecided: 0 };
  const order = { isControlPlane: false, ...(mutation && { mutationName: mutation.name }) };
  await simulateSeeds<RunResult>({ first, count }, order, ({ result, cpuMs }) => {
    tally.take(result, cpuMs);
    sum.events += result.eventCount;
    sum.calls += result.callCount;
    sum.entries += result.entryCount;
    sum.undecided += Number(result.isUndecided);
    report(result, mutation);
    if (tally.seeds % PROGRESS_SEEDS !== 0 && tally.seeds !== count) return;
    say(tally.summary(`${sum.calls} calls, ${sum.entries} entries, ${sum.events} events, ${sum.undecided} undecided`));
  });
  say(tally.rareEvents);
  return tally.failures + sum.undecided;
}

function report(
  { seed, finding, marks }: Pick<RunResult, 'seed' | 'finding' | 'marks'>,
  mutation?: Mutation,
  kind = '',
): void {
  if (finding === undefined) return;
  say(`seed ${seed} failed: ${finding.checker}: ${finding.text}`);
  for (const line of marks.slice(-30)) say(`  ${line}`);
  const spoiled = mutation === undefined ? '' : ` --mutation '${mutation.name}'`;
  say(`to reproduce: npm run simulate --${kind} --seed ${seed}${spoiled} --trace`);
}

async function runOne({ first: seed, mutation, isTraced }: SimulationRequest): Promise<number> {
  const result = await simulate(seed, { ...(isTraced && { write: say }), ...(mutation && { mutation }) });
  const { finding, traceHash, virtualMs, callCount, entryCount } = result;
  report(result, mutation);
  if (finding === undefined)
    say(`seed ${seed} passed: ${callCount} calls, ${entryCount} entries, ${(virtualMs / 1000).toFixed(1)} s`);
  say(`trace ${traceHash}`);
  return finding === undefined ? 0 : 1;
}

/** The first seed in which each deliberate bug is found by its checker. Returns how many were not. */
async function runMutations({ first, mutation: only, isControlPlane }: SimulationRequest): Promise<number> {
  const mutations = only === undefined ? mutationsOf(isControlPlane) : [only];
  const run = isControlPlane ? simulateControlPlane : simulate;
  let missed = 0;
  say(`${'mutation'.padEnd(52)} ${'seed'.padStart(5)}  found by`);
  for (const mutation of mutations) {
    let seeds = 0;
    let finding: RunResult['finding'];
    while (finding === undefined && seeds < MUTATION_SEEDS_MAX) {
      const result = await run(first + seeds, { mutation });
      if (result.finding !== undefined && isFindingOf(mutation, result.finding)) finding = result.finding;
      seeds += 1;
    }
    if (finding === undefined) missed += 1;
    const by = finding === undefined ? 'not found' : `${finding.checker}: ${finding.text.slice(0, 120).split('\n')[0]}`;
    say(`${mutation.name.padEnd(52)} ${String(first + seeds - 1).padStart(5)}  ${by}`);
  }
  return missed;
}

/** Seeds of the control plane: leaders' loops, dispatcher, workers. Returns how many failed. */
async function runPlanes(first: number, count: number, mutation: Mutation | undefined): Promise<number> {
  const tally = new Tally();
  const sum = { placements: 0, transitions: 0 };
  const order = { isControlPlane: true, ...(mutation && { mutationName: mutation.name }) };
  await simulateSeeds<PlaneResult>({ first, count }, order, ({ result, cpuMs }) => {
    tally.take(result, cpuMs);
    sum.placements += result.placements;
    sum.transitions += result.transitions;
    report(result, mutation, ' --control-plane');
    if (tally.seeds % PROGRESS_SEEDS !== 0 && tally.seeds !== count) return;
    say(tally.summary(`${sum.placements} placements, ${sum.transitions} task transitions`));
  });
  say(tally.rareEvents);
  return tally.failures;
}

async function runPlane({ first: seed, isTraced, mutation }: SimulationRequest): Promise<number> {
  const result = await simulateControlPlane(seed, { ...(isTraced && { write: say }), ...(mutation && { mutation }) });
  report(result, mutation, ' --control-plane');
  if (result.finding !== undefined) return 1;
  say(`seed ${seed} passed: ${result.placements} placements, ${result.transitions} task transitions`);
  say(`trace ${result.traceHash}`);
  return 0;
}

async function run(wish: SimulationRequest): Promise<number> {
  const { first, count, isControlPlane, isHunt, mutation } = wish;
  if (isHunt) return runMutations(wish);
  if (isControlPlane) return count === undefined ? runPlane(wish) : runPlanes(first, count, mutation);
  return count === undefined ? runOne(wish) : runSeeds(first, count, mutation);
}

// Whoever reads a trace through `head` has seen enough.
process.stdout.on('error', () => process.exit(1));

let wish: SimulationRequest | undefined;
try {
  wish = parseCommandLine(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exitCode = 2;
}
if (wish !== undefined) process.exitCode = (await run(wish)) === 0 ? 0 : 1;
