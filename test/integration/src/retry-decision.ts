/** In the message of every assertion of losses.ts. */
export const LOSS_MARK = '[lost]';

/** More failures than this are no accident. */
const RETRIED_FILES_MAX = 3;

export interface FailedFile {
  readonly file: string;
  /** Of its tests and hooks, in order. */
  readonly failures: readonly { readonly where: string; readonly message: string; readonly details: string }[];
}

/** What summary-reporter.ts writes at the end of a run. */
export interface RunReport {
  readonly failedFiles: readonly FailedFile[];
  /** What went wrong apart from the failed files, such as an unhandled error. No retry of a file can clear it. */
  readonly otherProblems: readonly string[];
}

export type RetryDecision = { readonly files: readonly string[] } | { readonly refusal: string };

/** Which files of a failed run get a second try. `report` is undefined if Vitest ended without writing one. */
export function computeRetry(exitCode: number | null, report: RunReport | undefined): RetryDecision {
  if (report === undefined || exitCode !== 1) return { refusal: 'Vitest did not end normally' };
  const { failedFiles, otherProblems } = report;
  const lossy = failedFiles.filter(({ failures }) => failures.some(({ message }) => message.includes(LOSS_MARK)));
  if (lossy.length > 0) return { refusal: `data or requests were lost in ${namesOf(lossy).join(', ')}` };
  if (otherProblems.length > 0) return { refusal: otherProblems.join('; ') };
  if (failedFiles.length === 0) return { refusal: 'the run failed outside of its files' };
  if (failedFiles.length > RETRIED_FILES_MAX) return { refusal: `more than ${RETRIED_FILES_MAX} files failed` };
  return { files: namesOf(failedFiles) };
}

function namesOf(files: readonly FailedFile[]): string[] {
  return files.map(({ file }) => file);
}
