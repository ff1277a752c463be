import type { Problem, Service, StackRevision, Task } from '@skep/contracts';
import { authorOf, describeOrigin, sameTaskSpec, stackOfSpec } from '@skep/objects';
import { historyOf, judgeService } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { stayingServices } from '../../state/revision-content.ts';
import { toProblem } from './problem.ts';
import { ROLLBACK_SHOWN_MS } from './service-problems.ts';

/** Problems about how releases ended, since nobody may have been watching. `known` are the problems of services. */
export function stackProblems(view: StoreView, known: readonly Problem[], nowMs: number): readonly Problem[] {
  const newest = newestRevisions(view);
  const ofReleases = newest.flatMap(({ stack, number, cause, state, user, meta, watch, origin, incomplete }) => {
    const report = (title: string, reason: string): Problem => stackProblem(stack, title, reason);
    const isUnsettled = (): boolean =>
      stayingServices(view, stack).some((one) => waitsSince(view, one, meta.updatedAtMs, nowMs));
    const isUntouched = (service: Service): boolean => historyOf(service).sinceAtMs <= meta.updatedAtMs;
    if (incomplete === true && stayingServices(view, stack).every(isUntouched)) {
      const reason = `Revision ${number} may lack some of its services. Deploy again with swarmctl, or roll back.`;
      return report(`The deploy of ${stack} stopped halfway`, reason);
    }
    if (state === 'failed' && !known.some((problem) => problem.stack === stack) && isUnsettled()) {
      return report(
        `The ${cause === 'deploy' ? cause : 'rollback'} of ${stack} failed`,
        `Revision ${number} has not converged.${originOf(view, stack, number)}`,
      );
    }
    if (
      cause === 'rollback' &&
      user === '' &&
      state !== 'superseded' &&
      nowMs - meta.createdAtMs <= ROLLBACK_SHOWN_MS
    ) {
      const sequel = state === 'failed' ? 'so did its rollback' : watch ? 'is being rolled back' : 'was rolled back';
      const back = origin?.commit ? ` The rollback is to ${describeOrigin(origin)}.` : '';
      const reason = `Revision ${number - 1} failed.${originOf(view, stack, number - 1)}${back}`;
      return report(`The deploy of ${stack} failed, and ${sequel}`, reason);
    }
    return [];
  });
  const releasing = newest.filter(({ watch, unpromoted }) => watch ?? unpromoted);
  return [...ofReleases, ...pruneProblems(view, new Set([...ofReleases, ...releasing].map(({ stack }) => stack)))];
}

function pruneProblems(view: StoreView, skippedStacks: ReadonlySet<string>): readonly Problem[] {
  const retiring = view.list('service').filter((service) => service.retiring === true);
  return [...Map.groupBy(retiring, ({ spec }) => stackOfSpec(spec))].flatMap(([stack, services]) => {
    if (stack === undefined || skippedStacks.has(stack)) return [];
    const names = services.map(({ spec }) => spec.annotations.name).join(', ');
    const title = `${stack} still runs pruned services`;
    return stackProblem(
      stack,
      title,
      `They stay until a release succeeds: ${names}. Deploy again with --prune, or roll back.`,
    );
  });
}

function stackProblem(stack: string, title: string, reason: string): Problem {
  const about = { subject: 'stack', subjectId: stack, stack, command: `swarmctl stack history ${stack}` } as const;
  return toProblem({ ...about, kind: 'update', severity: 'warning', title, reason });
}

/** A failed release has no problem of its own while its services have one, so theirs say where it came from. */
export function withFailedReleases(view: StoreView, ofServices: readonly Problem[]): readonly Problem[] {
  const failed = newestRevisions(view).filter(({ state, origin }) => state === 'failed' && origin !== undefined);
  return ofServices.map((problem) => {
    const { stack, reason } = problem;
    const number = failed.find((revision) => revision.stack === stack)?.number;
    if (number === undefined) return problem;
    return { ...problem, reason: `${reason} (Revision ${number} failed.${originOf(view, stack, number)})` };
  });
}

/** A sentence that says who made the revision and from what source. Empty if its origin is unknown. */
function originOf(view: StoreView, stack: string, number: number): string {
  const revision = view.get('revision', `${stack}/${number}`);
  if (revision?.origin === undefined) return '';
  return ` It came from ${[authorOf(revision), describeOrigin(revision.origin)].filter(Boolean).join(', ')}.`;
}

/** Whether a service still waits as its release left it. One that has run since waits for another reason. */
function waitsSince(view: StoreView, service: Service, releasedAtMs: number, nowMs: number): boolean {
  const { wait } = judgeService(view, service, nowMs);
  if (wait === undefined) return false;
  const ranBefore = ({ spec, status }: Task): boolean =>
    (status.runningSinceMs ?? Infinity) <= wait.sinceAtMs && sameTaskSpec(spec, service.spec.task);
  return wait.sinceAtMs <= releasedAtMs || !view.tasksOfService(service.id).some(ranBefore);
}

function newestRevisions(view: StoreView): readonly StackRevision[] {
  return view
    .list('revision')
    .filter(({ stack, number }) => view.get('revision', `${stack}/${number + 1}`) === undefined);
}
