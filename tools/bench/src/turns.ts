import type { EngineClient } from '@skep/testing';
import { ContainerStarts } from './container-starts.ts';
import { waitForQuiet } from './quiet.ts';

const TIMEOUT_MS = 120_000;
const QUIET_WAIT_MS = 5_000;

/** Every system once in each round, so that changes in the machine's speed affect all of them. */
export function* turns<System>(systems: readonly System[], rounds: number): Generator<[System, number]> {
  for (let round = 0; round < rounds; round += 1) for (const system of systems) yield [system, round];
}

/** Starts once the machine is quiet, and returns a function that tells the seconds since. */
export async function startStopwatch(): Promise<() => number> {
  await waitForQuiet(QUIET_WAIT_MS);
  const beganAtMs = performance.now();
  return () => (performance.now() - beganAtMs) / 1_000;
}

/** The seconds from the start of `cause` until the engines have started `count` containers. */
export async function timeStarts(
  engines: readonly EngineClient[],
  count: number,
  cause: () => Promise<unknown>,
): Promise<number> {
  const starts = await ContainerStarts.watch(engines.map(({ socketPath }) => socketPath));
  try {
    const elapsed = await startStopwatch();
    const [seconds] = await Promise.all([starts.next(count, AbortSignal.timeout(TIMEOUT_MS)).then(elapsed), cause()]);
    return seconds;
  } finally {
    starts.close();
  }
}

/** Runs each command once, unmeasured, which fills its caches, and waits until the machine is quiet. */
export async function warmUp(commands: readonly (() => Promise<unknown>)[]): Promise<void> {
  for (const command of commands) await command();
  await waitForQuiet(QUIET_WAIT_MS);
}
