import type { Activity, Problem } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import { describePhase, judgeService, runningOperationOf } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { groupIdOf, joinParts, partsOf } from '../../volumes/local-volumes/operations/operation-records.ts';
import { kindOf } from '../../volumes/local-volumes/operations/phases.ts';
import { subjectOfOperation } from './problem.ts';
import { isStoppedWithStack } from './service-problems.ts';

const ACTIVITIES_MAX = 1_000;

/** The work in progress, oldest first. A service that has one of the `problems` is not listed again. */
export function computeActivities(view: StoreView, problems: readonly Problem[], nowMs: number): readonly Activity[] {
  const troubled = new Set(problems.map(({ subjectId }) => subjectId));
  const ofStacks = view.list('upgrade').flatMap(({ id: stack }): Activity[] => {
    const running = runningOperationOf(view, stack);
    if (running === undefined) return [];
    const { kind: operation, ownsMaintenance, startedAtMs: sinceAtMs } = running;
    const reason = `${describePhase(running)}${ownsMaintenance ? '; its routes show the maintenance page' : ''}`;
    const title = `The ${operation} of ${stack}`;
    return [{ subject: 'stack', subjectId: stack, stack, title, reason, sinceAtMs, operation }];
  });
  const operations = view.list('pin').flatMap(({ id, stack = '', operation }): Activity[] => {
    if (operation === undefined || groupIdOf(operation) === runningOperationOf(view, stack)?.partId) return [];
    const { phase, volumes, startedAtMs: sinceAtMs } = joinParts(partsOf(view, operation));
    if (operation.stack !== undefined && volumes[0] !== id) return [];
    const { subject, subjectId } = subjectOfOperation(operation, id);
    const title = `The ${kindOf(operation)} of ${subject} ${subjectId}`;
    return [{ subject, subjectId, stack, title, reason: phase, sinceAtMs }];
  });
  const services = view.list('service').flatMap((service): Activity[] => {
    const { name, labels } = service.spec.annotations;
    const { wait } = judgeService(view, service, nowMs);
    if (wait === undefined || troubled.has(service.id) || isStoppedWithStack(view, service)) return [];
    const about = { subject: 'service', subjectId: service.id, stack: labels[STACK_LABEL] ?? '' } as const;
    return [{ ...about, title: name, reason: wait.text, sinceAtMs: wait.sinceAtMs }];
  });
  return [...ofStacks, ...operations, ...services].sort((a, b) => a.sinceAtMs - b.sinceAtMs).slice(0, ACTIVITIES_MAX);
}
