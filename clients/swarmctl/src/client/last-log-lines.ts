import type { Task } from '@skep/contracts';
import { isFailedCall } from '../cli/cli-error.ts';
import { escapeLine } from '../cli/escape.ts';
import { truncate } from '../output/formatting/format.ts';
import { taskName } from '../output/services/task-rows.ts';
import type { Connection } from './connection.ts';

const LINES_MAX = 10;
const LINE_LENGTH_MAX = 300;
/** The lines only add to an explanation, so it does not wait long for a node that does not answer. */
const DEADLINE_MS = 2_000;

/** The end of a task's log. Empty if there is none, if the caller may not read it, or if it does not come in time. */
export async function readLastLogLines(connection: Connection, task: Task | undefined): Promise<readonly string[]> {
  return task?.status.container?.containerId ? readLogEnd(connection, task.id) : [];
}

/** The same by a task's ID, which also finds the archived log of a removed task. */
export async function readLogEnd({ logs }: Connection, taskId: string): Promise<readonly string[]> {
  const request = { services: [], tasks: [taskId], follow: false, tail: LINES_MAX };
  const signal = AbortSignal.timeout(DEADLINE_MS);
  let last: readonly string[] = [];
  try {
    for await (const { lines } of logs.subscribeLogs(request, { signal })) {
      const texts = lines.map(({ data }) => truncate(Buffer.from(data).toString().trimEnd(), LINE_LENGTH_MAX));
      last = [...last, ...texts].slice(-LINES_MAX);
    }
  } catch (error) {
    if (!isFailedCall(error) && !signal.aborted) throw error;
  }
  return last;
}

/** A heading and the lines, escaped and marked so that they cannot pass for swarmctl's own. */
export function describeLogLines(task: Task | Task['id'] | undefined, lines: readonly string[]): readonly string[] {
  if (task === undefined || lines.length === 0) return [];
  const name = typeof task === 'string' ? `task ${task}` : taskName(task, { noResolve: false });
  const heading = `Last log lines of ${name}:`;
  return [heading, ...lines.map((line) => `  | ${line.replaceAll('\t', '  ')}`)].map(escapeLine);
}
