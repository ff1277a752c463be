import { LOSS_MARK } from '@skep/testing';
import type { FileResult, RunReport } from './run-report.ts';

/** More failures than this are no accident. */
const RETRIED_FILES_MAX = 3;

export type RetryDecision = { readonly files: readonly string[] } | { readonly refusal: string };

/** Which files of a failed run get a second try. `report` is undefined if Vitest ended without writing one. */
export function computeRetry(exitCode: number | null, report: RunReport | undefined): RetryDecision {
  if (report === undefined || exitCode !== 1) return { refusal: 'Vitest did not end normally' };
  const { files, otherProblems } = report;
  const failedFiles = files.filter(({ failures }) => failures.length > 0);
  const lossy = failedFiles.filter(({ failures }) => failures.some(({ message }) => message.includes(LOSS_MARK)));
  if (lossy.length > 0) return { refusal: `data or requests were lost in ${namesOf(lossy).join(', ')}` };
  if (otherProblems.length > 0) return { refusal: otherProblems.join('; ') };
  if (failedFiles.length === 0) return { refusal: 'the run failed outside of its files' };
  if (failedFiles.length > RETRIED_FILES_MAX) return { refusal: `more than ${RETRIED_FILES_MAX} files failed` };
  return { files: namesOf(failedFiles) };
}

function namesOf(files: readonly FileResult[]): string[] {
  return files.map(({ file }) => file);
}
