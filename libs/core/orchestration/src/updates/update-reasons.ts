import type { FailedPaths, UpdateStatus } from '@skep/contracts';

/** See the fields of UpdateStatus. */
export interface UpdateReasons {
  readonly failureReason?: string | undefined;
  readonly failedPaths?: FailedPaths | undefined;
  readonly holdReason?: string | undefined;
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
