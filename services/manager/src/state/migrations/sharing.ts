// Skep 0.4.0 recognised some databases, and kept their tasks apart without a stored decision.
import type { Service } from '@skep/contracts';
import {
  dataMountsOf,
  isJob,
  pinSettingOf,
  routesOf,
  runsOneTask,
  sharingBetween,
  sharingLabelOf,
} from '@skep/objects';
import type { StoreView } from '@skep/store';

const WAIT = /volume "[^"]*" is in use by (?:another replica|service "([^"]*)"), and two servers can corrupt/;

/** Stores the waits that its tasks show. A single task with `x-pin: true` stays alone until a file says otherwise. */
export function withRecordedWaits(view: StoreView, service: Service): Service {
  const { id, spec } = service;
  if (isJob(spec.mode) || sharingLabelOf(spec) !== undefined) return service;
  const awaited = view.tasksOfService(id).flatMap(({ status }) => {
    const found = status.state === 'pending' ? WAIT.exec(status.error) : null;
    return (found && view.byName('service', found[1] ?? spec.annotations.name)) ?? [];
  });
  const isPinned = dataMountsOf(spec).some((mount) => pinSettingOf(mount) === true);
  const isAlone = isPinned && runsOneTask(spec) && routesOf(spec).length === 0;
  const ids = awaited.filter((other) => other.id === id || !sharingBetween(service, other)).map((other) => other.id);
  if (isAlone && sharingBetween(service, service) === undefined) ids.push(id);
  if (ids.length === 0) return service;
  const decisions = new Map(service.sharing?.items.map((one) => [one.serviceId, one]));
  for (const serviceId of ids) decisions.set(serviceId, { serviceId, allowed: false, sequence: 1 });
  return { ...service, sharing: { items: [...decisions.values()] } };
}
