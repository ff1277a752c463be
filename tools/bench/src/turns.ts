import { type EngineClient, eventually } from '@skep/testing';
import { ContainerStarts } from './container-starts.ts';
import { median } from './latency.ts';
import { waitForQuiet } from './quiet.ts';

const TIMEOUT_MS = 120_000;
const QUIET_WAIT_MS = 5_000;

interface Timing {
  readonly startedMs: number;
  readonly reportedMs: number;
}

/** The rounds of one system. */
interface Result {
  readonly name: string;
  readonly timings: readonly Timing[];
}

interface StartsToTime {
  readonly engines: readonly EngineClient[];
  readonly count: number;
  /** The command or fault that makes the containers start. */
  readonly cause: () => Promise<unknown>;
  /** Whether the system says that it is done. Polled once the containers have started. */
  readonly isReported: () => Promise<boolean>;
}

/** From the start of `cause` until the engines have started `count` containers, and until that is reported. */
export async function timeStarts({ engines, count, cause, isReported }: StartsToTime): Promise<Timing> {
  const starts = await ContainerStarts.watch(engines.map(({ socketPath }) => socketPath));
  try {
    await waitForQuiet(QUIET_WAIT_MS);
    const beganAtMs = performance.now();
    const [startedAtMs] = await Promise.all([starts.next(count, AbortSignal.timeout(TIMEOUT_MS)), cause()]);
    await eventually(isReported, { timeoutMs: TIMEOUT_MS, what: 'the system reports the result', intervalMs: 10 });
    return { startedMs: startedAtMs - beganAtMs, reportedMs: performance.now() - beganAtMs };
  } finally {
    starts.close();
  }
}

/** Measures every system once in each round, so that changes in the machine's speed affect all of them. */
export async function takeTurns<System extends { readonly name: string }>(
  systems: readonly System[],
  rounds: number,
  measure: (system: System, round: number) => Promise<Timing>,
): Promise<Result[]> {
  const results = systems.map((system) => ({ system, name: system.name, timings: [] as Timing[] }));
  for (let round = 0; round < rounds; round += 1) {
    for (const { system, timings } of results) timings.push(await measure(system, round));
  }
  return results;
}

/** Prints medians with their range. Each ratio is that of the first system to the one on the line. */
export function printTimings(results: readonly Result[]): void {
  const column = ({ timings }: Result, key: keyof Timing): string => {
    const own = timings.map((timing) => timing[key]);
    const ratio = median(results[0]?.timings.map((timing) => timing[key]) ?? []) / median(own);
    const range = `(${Math.min(...own).toFixed(0)} to ${Math.max(...own).toFixed(0)})`;
    return `${median(own).toFixed(0).padStart(6)} ms ${range.padEnd(16)} ratio ${ratio.toFixed(2)}`;
  };
  for (const result of results) {
    const columns = `started ${column(result, 'startedMs')}   reported ${column(result, 'reportedMs')}`;
    console.log(`    ${result.name.padEnd(11)} ${columns}`);
  }
}
