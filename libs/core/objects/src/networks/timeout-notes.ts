import type { FailedRequest } from '@skep/contracts';
import { formatDuration } from '../duration.ts';

/** For each route and limit among the proxy's own 504s, a line that says which option ended the wait. */
export function timeoutNotes(requests: readonly FailedRequest[]): string[] {
  const notes = requests.flatMap(({ route, timeout }) => {
    if (timeout === undefined) return [];
    const option = timeout.isIdleTimeout ? 'idle-timeout' : 'timeout';
    const reason = `a task did not answer within ${formatDuration(timeout.durationMs)}`;
    return `504 on ${route}: ${reason}. To wait longer, raise the route's option "${option}".`;
  });
  return [...new Set(notes)];
}
