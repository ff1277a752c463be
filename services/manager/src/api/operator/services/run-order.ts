// Decides, when a deploy writes a service that runs once, which others of its stack it waits for. See decision 44.
import type { Service, ServiceNames, ServiceSpec } from '@skep/contracts';
import { deepEqual, isOneOff, runsOnce, stackOfSpec } from '@skep/objects';
import { findFormerName, isAtWork } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import type { ServiceWarning } from './volume-changes.ts';

/** Makes a new run-once service wait for the stack's others outside its file: it may be one of them, renamed. */
export function withFormerNames(view: StoreView, created: Service, deployedWith: ServiceNames | undefined): Service {
  const [stack, services] = [stackOfSpec(created.spec), view.list('service')];
  if (deployedWith === undefined || stack === undefined || !runsOnce(created, services)) return created;
  const afterServiceIds = services
    .filter((one) => stackOfSpec(one.spec) === stack && !isNamed(one, deployedWith) && !isOneOff(one))
    .flatMap((one) => (runsOnce(one, services) && (one.spec.schedule || isAtWork(view, one)) ? one.id : []));
  return afterServiceIds.length === 0 ? created : { ...created, runOrder: { afterServiceIds, besideServiceIds: [] } };
}

/** Updates the service's run order so that it neither waits for the others of its file nor holds them back. */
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
    const other = service && findFormerName(view, service);
    return other === undefined ? [] : { name, text: `It is ${other.text}.` };
  });
}

function isNamed({ spec }: Service, { items }: ServiceNames): boolean {
  return items.some((name) => name.toLowerCase() === spec.annotations.name.toLowerCase());
}
