import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';

/** Most commands and containers start or end within this time, and a restore waits for a dozen of them in a row. */
const EAGER_MS = 3_000;
const EAGER_SPEED_UP = 5;

/** As `run.waitUntil`, but it looks more often at first. */
export async function waitEagerly(
  run: Pick<OperationRun, 'waitUntil'>,
  condition: () => boolean | Promise<boolean>,
  limitMs: number,
  periodMs: number,
): Promise<boolean> {
  if (await run.waitUntil(condition, Math.min(limitMs, EAGER_MS), periodMs / EAGER_SPEED_UP)) return true;
  return limitMs > EAGER_MS && run.waitUntil(condition, limitMs - EAGER_MS, periodMs);
}
