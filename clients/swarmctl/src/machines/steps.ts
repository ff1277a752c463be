import { CliError, isFailedCall } from '../cli/cli-error.ts';
import { repeat } from '../cli/repeat.ts';
import type { ProgressLine } from '../output/progress/progress-line.ts';

const POLL_MS = 1_000;

/** Where work on machines reports, and how long each of its waits may take. */
export interface Steps {
  readonly progress: ProgressLine;
  readonly timeoutMs: number;
}

export interface Wait {
  /** Begins each line of progress. */
  readonly subject: string;
  /** What is still missing, in whole sentences. Empty ends the wait. */
  readonly look: () => Promise<readonly string[]>;
  /** The error at the deadline. */
  readonly failure: (missing: string) => CliError;
  readonly pollMs?: number;
}

/** Waits until nothing is missing. A machine or a manager that is out of reach counts as missing. */
export async function waitUntil({ progress, timeoutMs }: Steps, wait: Wait): Promise<void> {
  const { subject, look, failure, pollMs = POLL_MS } = wait;
  await repeat({ pauseMs: pollMs, timeoutMs }, async (isLate) => {
    const missing = await look().catch((error: unknown) => [passingFailure(error)]);
    const [first] = missing;
    if (first === undefined) return true;
    if (isLate()) throw failure(missing.join('\n').replace(/^/gm, '  '));
    const [line = ''] = first.split('\n');
    progress.show(`${subject}: waiting. ${line}`, { phase: subject, share: 0, wait: line });
    return undefined;
  });
}

/** The message of a failure that may pass by itself. Rethrows any other. */
function passingFailure(error: unknown): string {
  const isPassing =
    error instanceof CliError
      ? error.code === 'unreachable'
      : isFailedCall(error) && error.code !== 'permission-denied' && error.code !== 'unauthenticated';
  if (isPassing) return (error as Error).message;
  throw error;
}
