import type {
  FailedPaths,
  Release,
  ReleasedService,
  Service,
  ServiceState,
  Verdict,
  WatchedChange,
} from '@skep/contracts';
import { isJob, resolveReplicas } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { Timeline } from '../time-repair/timeline.ts';
import { historyOf } from '../updates/service-versions.ts';
import { keepsData } from './backends.ts';
import { judgeChanges } from './judge-service.ts';
import { classifyWork, describeUnfinished, hasOutlasted } from './unawaited-work.ts';

export interface ReleaseVerdict {
  readonly verdict: Verdict;
  /** Why it has failed or is superseded. Otherwise empty. */
  readonly error: string;
  readonly suspectTaskId?: string | undefined;
  readonly failedPaths?: FailedPaths | undefined;
  /** It has failed in a way that must not start a rollback. */
  readonly staysDeployed?: boolean;
  /** It has failed only because work that runs once has outlasted the timeout. That work keeps running. */
  readonly isUnfinished?: boolean;
  /** Every service has its tasks, and at most a monitor period is left. */
  readonly isSettled?: boolean;
}

export function toReleasedService(service: Service): ReleasedService {
  const { id: serviceId, spec, specVersion } = service;
  const replicas = spec.autoscale === undefined ? resolveReplicas(spec.mode) : undefined;
  const { version } = historyOf(service);
  return { serviceId, name: spec.annotations.name, version, specVersion, ...(replicas !== undefined && { replicas }) };
}

/** Whether somebody has changed, scaled or removed the service since. A failed update's own rollback does not count. */
export function isChangedByOthers(view: StoreView, released: ReleasedService): boolean {
  const service = view.get('service', released.serviceId);
  if (service === undefined) return true;
  const { version, replicas, specVersion } = toReleasedService(service);
  if (version === released.version) return replicas !== released.replicas;
  const { updateStatus, history } = service;
  const isRollback =
    version === released.version + 1 && specVersion > released.specVersion && history?.rolledBackTo !== undefined;
  return !isRollback || updateStatus?.failureReason === undefined;
}

/** A release fails when any service does, and succeeds when all succeed at once. `present` is its stack now. */
export function judgeRelease(
  view: StoreView,
  { services, appliedAtMs }: Release,
  present: readonly Service[],
  { nowMs, timeoutMs, timeline }: { readonly nowMs: number; readonly timeoutMs: number; readonly timeline: Timeline },
): ReleaseVerdict {
  const interference = findInterference(view, services, present);
  if (interference !== undefined) return { verdict: 'superseded', error: interference };
  const overdue: Service[] = [];
  const changes = services.flatMap((change): WatchedChange | [] => {
    const service = view.get('service', change.serviceId);
    if (service === undefined || change.unlisted === true) return [];
    const work = classifyWork(view, service, timeline);
    if (work === 'own' && hasOutlasted(view, service, timeline, timeoutMs)) overdue.push(service);
    if (work === 'earlier') return [];
    // With an iteration, a one-shot service must complete, as a job always must.
    return work === 'own' && !isJob(service.spec.mode) ? { ...change, iteration: 0 } : change;
  });
  const isOverdue = ({ serviceId, verdict, failure }: ServiceState): boolean =>
    (verdict === 'progressing' || failure === 'timeout') && overdue.some(({ id }) => id === serviceId);
  const request = { changes, sinceAtMs: appliedAtMs, timeoutMs };
  const states = judgeChanges(view, request, nowMs, timeline).states.filter((state) => !isOverdue(state));
  const ended = states
    .filter(({ verdict }) => verdict === 'failed' || verdict === 'superseded')
    .sort((a, b) => Number(a.failure === 'blocked') - Number(b.failure === 'blocked'))
    .flatMap((state) => present.filter(({ id }) => id === state.serviceId).map((service) => ({ state, service })));
  const [first] = ended;
  if (first === undefined) {
    const open = states.filter(({ verdict }) => verdict !== 'succeeded');
    const isSettled = open.every(({ wait }) => wait?.cause === 'monitoring');
    if (open.length > 0) return { verdict: 'progressing', error: '', isSettled };
    if (overdue.length === 0) return { verdict: 'succeeded', error: '', isSettled };
    const error = overdue.map(describeUnfinished).join(' ');
    return { verdict: 'failed', error, isSettled, staysDeployed: true, isUnfinished: true };
  }
  const isOverruled = ended.some(
    ({ state, service: { updateStatus } }) =>
      state.verdict === 'superseded' ||
      (state.failure === 'paused' && updateStatus && updateStatus.failureReason === undefined),
  );
  return {
    verdict: isOverruled ? 'superseded' : 'failed',
    error: ended.map(({ service, state }) => describeFailure(service, state)).join(' '),
    suspectTaskId: first.state.suspectTaskId,
    failedPaths: first.state.failedPaths,
    staysDeployed: ended.some(({ state, service }) => state.failedPaths && keepsData(view, service)),
  };
}

function findInterference(
  view: StoreView,
  released: readonly ReleasedService[],
  present: readonly Service[],
): string | undefined {
  const changed = released.find((service) => isChangedByOthers(view, service));
  if (changed !== undefined) {
    return `Service ${changed.name} was ${view.get('service', changed.serviceId) ? 'changed' : 'removed'} meanwhile.`;
  }
  const known = new Set(released.map(({ serviceId }) => serviceId));
  const added = present.find(({ id }) => !known.has(id));
  return added && `Service ${added.spec.annotations.name} was added meanwhile.`;
}

/** One sentence that names the service and says what happened. It gives no advice, which could become outdated. */
export function describeFailure({ spec }: Service, { message }: Pick<ServiceState, 'message'>): string {
  const { name } = spec.annotations;
  const subject = isJob(spec.mode) ? `Job ${name} has not completed` : `Service ${name} has not converged`;
  return `${subject}: ${message.replace(/\.$/, '')}.`;
}
