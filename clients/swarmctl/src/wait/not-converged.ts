import type { Service, Task } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import type { ServiceProgress } from '../output/convergence.ts';
import { describeState } from '../output/progress.ts';

const REASONS_MAX = 3;

/** Where a service stands when the wait for it ends. */
export type Outcome =
  | 'trying'
  | 'interrupted'
  | 'given-up'
  | 'paused'
  | 'rolled-back'
  /** It waits for another service that has not converged. */
  | 'blocked'
  /** It was removed, or another change replaced this one. */
  | 'superseded';

/** A wait ended before its services had converged. The first line of the message is the reason. */
export class NotConverged extends CliError {
  readonly outcome: Outcome;
  /** The task whose log may tell why. */
  readonly suspect: Task | undefined;

  constructor(message: string, outcome: Outcome, suspect?: Task) {
    super('not-converged', message);
    this.outcome = outcome;
    this.suspect = suspect;
  }
}

/** The service, the reason, what happens next, and where to look. */
export function describeFailure(
  service: Service,
  progress: ServiceProgress | undefined,
  { reason, outcome }: { readonly reason: string; readonly outcome: Outcome },
): string {
  const { name } = service.spec.annotations;
  if (outcome === 'blocked') return `Service ${name} has not converged: ${reason}.`;
  // After a rollback, the tasks are those of the previous version.
  const what = `${reason.replace(/\.$/, '')}${outcome === 'rolled-back' ? '' : describeLack(progress, reason)}`;
  const see = `See "swarmctl service ps ${name}"`;
  if (progress?.kind === 'job') {
    return `Job ${name} has not completed: ${what}. ${see} and "swarmctl service logs ${name}".`;
  }
  return `Service ${name} was accepted but has not converged: ${what}. ${OUTLOOKS[outcome]}${see}.`;
}

const OUTLOOKS: Readonly<Record<Exclude<Outcome, 'blocked'>, string>> = {
  trying: 'The cluster keeps trying. ',
  interrupted: 'The change stays in effect. ',
  'given-up': 'The task is not restarted. Fix the cause, and deploy or update the service again. ',
  paused: 'No more tasks are replaced until you change the service, resume the update or roll it back. ',
  'rolled-back': 'The service has its previous spec again. ',
  superseded: '',
};

/** The slots that lack a running task, each with its reason; the first few of them. */
function describeLack(progress: ServiceProgress | undefined, said: string): string {
  if (progress === undefined) return '';
  const lacking = progress.slots.filter((slot) => !slot.isSettled);
  // An update that is held has no waiting task that could say so.
  const held = /^(volume|dependency): /.test(progress.remark) ? [progress.remark] : [];
  const reasons = [
    ...new Set([...held, ...lacking.map((slot) => slot.error || `${slot.label} is ${describeState(slot)}`)]),
  ].filter((reason) => !said.includes(reason));
  const shown = reasons.slice(0, REASONS_MAX).map((reason) => `; ${reason.replace(/\.$/, '')}`);
  const more = reasons.length > REASONS_MAX ? `; and ${reasons.length - REASONS_MAX} more` : '';
  const done = progress.kind === 'job' ? 'completed' : 'running';
  return `; ${progress.settledCount} of ${progress.desiredCount} tasks ${done}${shown.join('')}${more}`;
}
