// Decides, when a deploy writes a service, whether it may be work that runs once under a new name. See decision 42.
import type { Service, ServiceNames, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  endsByItself,
  isJob,
  isOneOff,
  isServer,
  isSingleRun,
  looksLikeSetUpStep,
  resolveRestartPolicy,
  stackOfSpec,
} from '@skep/objects';
import { findOtherName, isAtWork } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { isBeingReleased } from '../../../orchestration/revisions/revision-history.ts';
import { hasSameImage, runsSameProgram } from './fellow-writers.ts';
import type { ServiceWarning } from './volume-changes.ts';

/** An idle service may be run again. A pipeline that names each job anew leaves many, so only the latest count. */
const IDLE_NAMES_MAX = 10;

/** A new service, which waits for those outside its file that may be doing its work. */
export function withFormerNames(view: StoreView, created: Service, deployedWith: ServiceNames | undefined): Service {
  const stack = stackOfSpec(created.spec);
  if (deployedWith === undefined || stack === undefined) return created;
  const services = view.list('service');
  const isRestarted = resolveRestartPolicy(created.spec.task).condition === 'any';
  if (!isJob(created.spec.mode) && isRestarted) return created;
  if (isServer(view, created) && !endsByItself(created, services)) return created;
  const hasLeft = (other: Service): boolean =>
    stackOfSpec(other.spec) === stack &&
    !isNamed(other, deployedWith) &&
    // The release would never succeed if it waited for a service that it retires.
    !(other.retiring === true && isBeingReleased(view, created));
  const afterServiceIds = services
    .filter((one) => hasLeft(one) && mayRepeat(view, created, one))
    .toSorted((a, b) => b.meta.createdAtMs - a.meta.createdAtMs)
    .flatMap((one, at) => (at < IDLE_NAMES_MAX || one.spec.schedule || isAtWork(view, one) ? one.id : []));
  return afterServiceIds.length === 0 ? created : { ...created, runOrder: { afterServiceIds, besideServiceIds: [] } };
}

/** An updated service, which neither waits for the others of its file nor holds them back. */
export function withFileFellows(view: StoreView, service: Service, deployedWith: ServiceNames | undefined): Service {
  if (deployedWith === undefined) return service;
  const { afterServiceIds = [], besideServiceIds = [] } = service.runOrder ?? {};
  const ordered = view.list('service').filter((one) => one.runOrder !== undefined || afterServiceIds.includes(one.id));
  const fellows = ordered.filter((one) => isNamed(one, deployedWith));
  const runOrder = {
    afterServiceIds: afterServiceIds.filter((id) => fellows.every((one) => one.id !== id)),
    besideServiceIds: ordered
      .filter((one) => one.runOrder?.afterServiceIds.includes(service.id))
      .flatMap((one) => (fellows.includes(one) || besideServiceIds.includes(one.id) ? one.id : [])),
  };
  return deepEqual(runOrder, { afterServiceIds, besideServiceIds }) ? service : { ...service, runOrder };
}

/** Says what the services of `specs` will wait for. `view` is the store after their writes. */
export function runOrderWarnings(view: StoreView, specs: readonly ServiceSpec[]): readonly ServiceWarning[] {
  return specs.flatMap(({ annotations: { name } }) => {
    const service = view.byName('service', name);
    const other = service && findOtherName(view, service);
    return other === undefined ? [] : { name, text: `It is ${other.text}.` };
  });
}

function isNamed({ spec }: Service, { items }: ServiceNames): boolean {
  return items.some((name) => name.toLowerCase() === spec.annotations.name.toLowerCase());
}

/** The longer the wait may last, the more alike the two must be. */
function mayRepeat(view: StoreView, created: Service, former: Service): boolean {
  const services = view.list('service');
  if (isOneOff(former) || !isSingleRun(view, former)) return false;
  const [own, other] = [created.spec, former.spec];
  const isSameProgram = runsSameProgram(own, other, 'any-tag');
  const isCopy = isSameProgram && deepEqual(own.task.container.env.toSorted(), other.task.container.env.toSorted());
  if (own.schedule && other.schedule) return isCopy || (isSameProgram && own.schedule.cron === other.schedule.cron);
  if (!endsByItself(former, services))
    return isCopy && view.tasksOfService(former.id).every(({ status }) => status.observations?.listens !== true);
  return hasSameImage(own, other, 'any-tag') || looksLikeSetUpStep(own);
}
