import type { FailedPaths, UpdateStatus } from '@skep/contracts';

/** See the fields of UpdateStatus. */
export interface UpdateReasons {
  readonly failureReason?: string | undefined;
  readonly failedPaths?: FailedPaths | undefined;
  readonly holdReason?: string | undefined;
}

const STORED_FAILURE =
  /^(?:\w+ paused|update rolled back to version \d+|rollback completed; the update failed) (?!by an operator)(.+)/s;
const STORED_HOLD = /^(?:\w+ paused after no progress for [^:]+: )?((?:dependency|volume): .*)/s;

/** The cause of the failure that paused or rolled back the update, as in "due to …". Undefined if it did not fail. */
export function updateFailureOf(status: UpdateStatus): string | undefined {
  return reasonsOf(status).failureReason;
}

/** What the update waits for, or waited for until it missed its progress deadline. Read it with `hasHoldCode`. */
export function updateHoldOf(status: UpdateStatus): string | undefined {
  return reasonsOf(status).holdReason;
}

/** The status with these reasons in place of its own. */
export function withReasons(
  status: UpdateStatus,
  { failureReason, failedPaths, holdReason }: UpdateReasons,
): UpdateStatus {
  const { failureReason: _failure, failedPaths: _paths, holdReason: _hold, ...rest } = status;
  return {
    ...rest,
    ...(failureReason === undefined ? {} : { failureReason }),
    ...(failedPaths === undefined ? {} : { failedPaths }),
    ...(holdReason === undefined ? {} : { holdReason }),
  };
}

/** A status that was stored below feature level 10 has its reasons only in its message. */
function reasonsOf(status: UpdateStatus): UpdateReasons {
  const { failureReason, holdReason, message } = status;
  if (failureReason !== undefined || holdReason !== undefined) return status;
  return { failureReason: STORED_FAILURE.exec(message)?.[1], holdReason: STORED_HOLD.exec(message)?.[1] };
}
