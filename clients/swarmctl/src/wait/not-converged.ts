import type { Service, ServiceFailure, ServiceState, Verdict } from '@skep/contracts';
import { isJob } from '@skep/objects';
import { describeFailure } from '@skep/orchestration';
import { CliError, isFailedCall } from '../cli/cli-error.ts';
import { escapeLine } from '../cli/escape.ts';
import type { Connection } from '../client/connection.ts';
import { describeLogLines, readLastLogLines, readLogEnd } from '../client/last-log-lines.ts';
import { READ } from '../client/listing.ts';
import { failedPathLines } from '../output/services/failed-paths.ts';

/** Failures beyond these are reported without their logs. */
const LOGS_SHOWN_MAX = 3;

/** Causes come before what they may explain. */
const LATE_FAILURES: readonly (ServiceFailure | undefined)[] = ['timeout', 'blocked'];

const OUTLOOKS: Readonly<Record<Exclude<ServiceFailure, 'blocked'>, string>> = {
  timeout: 'The cluster keeps trying.',
  'crash-loop': 'The cluster keeps trying.',
  'given-up': 'The task is not restarted. Fix the cause, and deploy or update the service again.',
  paused: 'It is paused: no more tasks are replaced until you change the service, resume it or roll it back.',
  'rolled-back': 'The service has its previous spec again.',
};

/** A wait ended without success. The first line of the message is the reason. */
export class NotConverged extends CliError {
  readonly verdict: Verdict;

  constructor(message: string, verdict: Verdict) {
    super('not-converged', message);
    this.verdict = verdict;
  }
}

export interface Judged {
  readonly service: Service;
  readonly state: ServiceState;
}

/** One error for all services, each with its reason, what happens next, and the end of a log. */
export async function explainAll(connection: Connection, unsuccessful: readonly Judged[]): Promise<NotConverged> {
  const rank = ({ state }: Judged): number => LATE_FAILURES.indexOf(state.failure);
  const parts = await Promise.all(
    unsuccessful
      .toSorted((a, b) => rank(a) - rank(b))
      .map(async (one, at) => [
        escapeLine([describeFailure(one.service, one.state), ...adviceOn(one)].join(' ')),
        ...failedPathLines(one.state.failedPaths),
        ...(at < LOGS_SHOWN_MAX ? await describeSuspect(connection, one.state.suspectTaskId) : []),
      ]),
  );
  const isSuperseded = unsuccessful.some(({ state }) => state.verdict === 'superseded');
  return new NotConverged(parts.flat().join('\n'), isSuperseded ? 'superseded' : 'failed');
}

function adviceOn({ service: { spec }, state: { failure } }: Judged): readonly string[] {
  const { name } = spec.annotations;
  const see = `See "swarmctl service ps ${name}"`;
  if (failure === undefined || failure === 'blocked') return [];
  return isJob(spec.mode) ? [`${see} and "swarmctl service logs ${name}".`] : [OUTLOOKS[failure], `${see}.`];
}

/** The end of a task's log, and the command for all of it. A rollback may already have removed the task. */
export async function describeSuspect(connection: Connection, taskId: string | undefined): Promise<readonly string[]> {
  if (taskId === undefined) return [];
  const found = await connection.control.getTask({ reference: taskId }, READ).catch((error: unknown) => {
    if (!isFailedCall(error)) throw error;
  });
  const lines = await (found ? readLastLogLines(connection, found.task) : readLogEnd(connection, taskId));
  if (lines.length === 0) return [];
  return [
    ...describeLogLines(found?.task ?? taskId, lines),
    `For the whole log, run "swarmctl service logs ${taskId}".`,
  ];
}
