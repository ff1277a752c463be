import type { StackRevision } from '@skep/contracts';
import { isOneOff } from '@skep/objects';
import { escapeLine } from '../cli/escape.ts';
import type { Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';
import { listServices, READ } from '../client/listing.ts';
import { failedPathLines } from '../output/services/failed-paths.ts';
import { describeSuspect, NotConverged } from './not-converged.ts';
import { poll } from './poll.ts';
import { type Awaited, ServiceWatch } from './service-watch.ts';
import type { WaitOptions } from './wait.ts';

/** The least time that the client waits for an answer, so that it outlasts an election whatever the timeout is. */
const SILENCE_MS_MIN = 30_000;

/**
 * Shows a revision's progress until the leader has decided it, or, if detached, has applied it. Throws NotConverged
 * unless it has succeeded. `awaited` are the services to show, by default all of the stack.
 */
export async function waitForRelease(
  connection: Connection,
  { stack, number, cause, meta }: StackRevision,
  waiting: WaitOptions,
  terminal: Terminal,
  awaited?: readonly Awaited[],
): Promise<void> {
  let watch: ServiceWatch | undefined;
  let shown = awaited;
  let { createdAtMs } = meta;
  const { state, error, suspectTaskId, failedPaths } = await poll(
    terminal,
    waiting.stallMs && Math.max(waiting.stallMs, SILENCE_MS_MIN),
    async () => {
      const { revisions } = await connection.stacks.listRevisions({ stack }, READ);
      const revision = revisions.find((one) => one.number === number);
      // A stack that is removed and deployed again uses the same numbers.
      createdAtMs ||= revision?.meta.createdAtMs ?? 0;
      if (revision?.meta.createdAtMs !== createdAtMs) throw superseded(cause, stack, 'The stack was removed.');
      if (revision.state === 'applying') return undefined;
      if (waiting.detach || revision.state === 'failed' || revision.state === 'superseded') return revision;
      // A quiet wait shows no progress, but must warn of a success that answers 5xx.
      if (!waiting.quiet || revision.state === 'succeeded') {
        shown ??= (await listServices(connection.control, { stack }))
          .filter(({ service }) => !service.retiring && !isOneOff(service))
          .map(({ service }) => ({ service, unchanged: true }));
        watch ??= new ServiceWatch(connection, shown, { quiet: waiting.quiet, summarises: true }, terminal);
        await watch.look(shown, 0, createdAtMs);
      }
      return revision.state === 'succeeded' ? revision : undefined;
    },
  );
  if (state === 'superseded') throw superseded(cause, stack, error || 'Another deploy or rollback has followed it.');
  if (state !== 'failed') return;
  throw new NotConverged(
    [escapeLine(error), ...failedPathLines(failedPaths), ...(await describeSuspect(connection, suspectTaskId))].join(
      '\n',
    ),
    'failed',
  );
}

/** The error of a deploy that has changed nothing, while the 5xx answers that failed this revision continue. */
export function lastingFailure({ stack, number, error, failedPaths }: StackRevision): NotConverged {
  const lines = [
    escapeLine(`Nothing has changed since revision ${number}, which failed. ${error}`),
    ...failedPathLines(failedPaths),
    `Deploy a fix, or run "swarmctl stack rollback ${stack}".`,
  ];
  return new NotConverged(lines.join('\n'), 'failed');
}

function superseded(cause: string, stack: string, why: string): NotConverged {
  return new NotConverged(escapeLine(`The ${cause} of ${stack} was superseded. ${why}`), 'superseded');
}
