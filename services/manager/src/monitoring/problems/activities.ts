import type { Activity, Problem } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import { judgeService } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { runningUpgradeOf } from '../../state/stack-upgrades.ts';
import { joinParts, partsOf } from '../../volumes/local-volumes/operations/operation-records.ts';
import { kindOf } from '../../volumes/local-volumes/operations/phases.ts';
import { subjectOfOperation } from './problem.ts';
import { isStoppedWithStack } from './service-problems.ts';
import { newestRevisions } from './stack-problems.ts';

const ACTIVITIES_MAX = 1_000;

/** The work in progress, oldest first. A service that has one of the `problems` is not listed again. */
export function computeActivities(view: StoreView, problems: readonly Problem[], nowMs: number): readonly Activity[] {
  const troubled = new Set(problems.map(({ subjectId }) => subjectId));
  const releases = newestRevisions(view).flatMap(({ stack, number, cause, state, meta, watch }): Activity[] => {
    const about = { subject: 'stack', subjectId: stack, stack, sinceAtMs: meta.createdAtMs } as const;
    return watch ? [{ ...about, title: `The ${cause} of ${stack}`, reason: `revision ${number} is ${state}` }] : [];
  });
  const upgrades = view.list('upgrade').flatMap(({ id: stack }): Activity[] => {
    const upgrade = runningUpgradeOf(view, stack);
    if (upgrade === undefined) return [];
    const { phase, ownsMaintenance, startedAtMs: sinceAtMs } = upgrade;
    const reason = ownsMaintenance ? `${phase}; its routes show the maintenance page until it ends` : phase;
    return [{ subject: 'stack', subjectId: stack, stack, title: `The upgrade of ${stack}`, reason, sinceAtMs }];
  });
  const operations = view.list('pin').flatMap(({ id, stack = '', operation }): Activity[] => {
    if (operation === undefined) return [];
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
  return [...upgrades, ...releases, ...operations, ...services]
    .sort((a, b) => a.sinceAtMs - b.sinceAtMs)
    .slice(0, ACTIVITIES_MAX);
}
