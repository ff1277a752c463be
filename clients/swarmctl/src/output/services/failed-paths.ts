import type { FailedPaths } from '@skep/contracts';
import { escapeLine } from '../../cli/escape.ts';

/** Visitors choose the paths, so each is quoted and escaped. */
export function failedPathLines(paths: FailedPaths | undefined): readonly string[] {
  const quoted = paths?.items.map((path) => JSON.stringify(path)) ?? [];
  return quoted.length === 0 ? [] : [escapeLine(`Failed paths: ${quoted.join(', ')}`)];
}
