import type { WakeSignal } from '../base/wake-signal.ts';

/** The timer needs a finite duration. The wait really ends when the work does. */
const WAIT_MS = 60_000;

/** An action that must not wait for slow work to finish. */
export interface Urgency {
  /** Raised when the action may be needed. */
  readonly wake: WakeSignal;
  readonly act: () => Promise<void>;
}

/**
 * Waits for `work`, and meanwhile runs `act` on every wake-up, one run at a time and always to completion. Rejects with
 * the error of `work`, or else with that of `act`.
 */
export async function interruptible(work: Promise<void>, { wake, act }: Urgency): Promise<void> {
  const over = new AbortController();
  const attend = async (): Promise<void> => {
    while (!over.signal.aborted) if (await wake.wait(WAIT_MS, over.signal)) await act();
  };
  const outcomes = await Promise.allSettled([work.finally(() => over.abort()), attend()]);
  const failed = outcomes.find((outcome) => outcome.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
