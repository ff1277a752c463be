// A restore replaces the data when it ends, and with it whatever a migration has done meanwhile.
import type { Service, VolumePin } from '@skep/contracts';
import { endsByItself, isOneOff, OPERATION_LABEL, stackOfSpec } from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { EventOf, StoreView } from '@skep/store';
import { isOneShot } from './completion.ts';
import { holdReason } from '../hold.ts';
import { dependenciesOf } from './dependency.ts';
import { oneShotServicesOf } from './included-runs.ts';
import { awaitsRestoredStack, servicesRestartedBy } from '../volumes/pinned-volumes.ts';

export function computeRestoreHold(view: StoreView, service: Service): string | undefined {
  const pin = findAwaitedRestore(view, service);
  return pin && holdReason('dependency', `waiting for the restore of volume "${pin.id}"`);
}

/** The IDs of the services whose hold a change of a pin may begin or end. */
export function servicesHeldByPin(view: StoreView, event: EventOf<'pin'>): readonly string[] {
  const pins = event.action === 'updated' ? [event.object, event.previous] : [event.object];
  if (pins.every(({ operation }) => operation?.kind !== 'restore')) return [];
  const restarted = pins.flatMap(({ operation }) => (operation ? servicesRestartedBy(view, operation) : []));
  return [...oneShotServicesOf(view, event.object.stack), ...restarted].map(({ id }) => id);
}

/** A volume of the service's stack whose restore must end before the service's next run. */
export function findAwaitedRestore(view: StoreView, service: Service): VolumePin | undefined {
  const stack = stackOfSpec(service.spec);
  if (stack === undefined || !isOneShot(service) || isOneOff(service)) return undefined;
  if (OPERATION_LABEL in service.spec.annotations.labels) return undefined;
  const isReplaced = ({ operation }: VolumePin): boolean =>
    operation?.kind === 'restore' && !awaitsRestoredStack(operation);
  const pin = view.list('pin').find((one) => one.stack === stack && isReplaced(one) && mayReach(view, service, [one]));
  return pin && endsByItself(service, view.list('service')) ? pin : undefined;
}

/**
 * Whether the service mounts one of the volumes, or depends on a service that does. A service that declares no
 * dependency is assumed to use any other.
 */
export function mayReach(view: StoreView, service: Service, pins: readonly VolumePin[]): boolean {
  const users = new Set(pins.flatMap(({ id }) => servicesMounting(view, id)).map((use) => use.service.id));
  const dependencies = dependenciesOf(view, service);
  return users.size > 0 && (dependencies.length === 0 || [service, ...dependencies].some(({ id }) => users.has(id)));
}

/** When the last restore that may have held the service's run ended. 0 if there was none. */
export function restoreEndedAtMs(view: StoreView, { spec }: Service): number {
  const stack = stackOfSpec(spec);
  const operations = view.list('pin').flatMap((pin) => (stack && pin.stack === stack && pin.history?.items[0]) || []);
  return Math.max(0, ...operations.map(({ kind, endedAtMs }) => (kind === 'restore' ? endedAtMs : 0)));
}
