import { assert, backOffMs } from '@skep/base';

const FIRST_DELAY_MS = 1_000;
/** Long enough not to hammer a broken engine, short enough that its recovery is soon noticed. */
const LONGEST_DELAY_MS = 30_000;

/** How long to wait after so many failures in a row of the same task, one or more. */
export function retryDelayMs(failures: number): number {
  assert(failures >= 1, `a delay follows at least one failure, not ${failures}`);
  return backOffMs(failures, FIRST_DELAY_MS, LONGEST_DELAY_MS);
}
