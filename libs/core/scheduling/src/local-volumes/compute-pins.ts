import type { Service, VolumePin } from '@skep/contracts';
import {
  claimsOnWrite,
  hasDriverSettings,
  isLocalVolume,
  isTerminal,
  localVolumesOf,
  pinSettingOf,
  positionOfTask,
  STACK_LABEL,
  volumeNameOf,
} from '@skep/objects';
import { type Change, removalOf, type StoreView, writeOf } from '@skep/store';
import { computeHostnameRecords } from './kept-hostnames.ts';
import { firstPinAt, pinAt } from './pin-changes.ts';
import { claimsPin, lastUserOf } from './volume-site.ts';
import { servicesMounting, tasksMounting, tasksWithVolume } from './volume-users.ts';

/**
 * Brings pins in line with a service's running tasks, without disturbing them. The scheduler pins the volumes of the
 * tasks that it places. This covers tasks that were placed before an upgrade or while the service had more replicas,
 * notes that a volume now exists, drops a pin that every user has opted out of, and records host names.
 */
export function computePins(view: StoreView, serviceId: string): readonly Change[] {
  const service = view.get('service', serviceId);
  if (service?.spec.task.container.mounts.some(isLocalVolume) !== true) return [];
  const nodesByVolume = new Map<string, Set<string>>();
  const tasks = view.tasksOfService(serviceId).filter(({ status }) => status.state === 'running');
  for (const task of tasks.filter(({ desiredState }) => desiredState === 'running')) {
    for (const { name, mount } of localVolumesOf(task)) {
      if (!claimsPin(view, service.spec, { name, mount })) continue;
      nodesByVolume.set(name, (nodesByVolume.get(name) ?? new Set<string>()).add(task.nodeId));
    }
  }
  // While a service is being scaled down, it is not yet known which copy will remain in use.
  const settled = [...nodesByVolume].filter(([, nodeIds]) => nodeIds.size === 1);
  const changes = [
    ...settled.flatMap(([name, [nodeId = '']]) => pinInUse(view, service, name, nodeId) ?? []),
    ...pinWrittenFiles(view, service),
    ...optedOut(view, service),
  ];
  // Two writes of one pin would conflict, so host names wait for the next run, which these changes trigger.
  return changes.length > 0 ? changes : computeHostnameRecords(view, serviceId);
}

/** Pins a file's volume to the node on which a container has changed it, even if the task has left since. */
function pinWrittenFiles(view: StoreView, { spec }: Service): readonly Change[] {
  const mounts = spec.task.container.mounts.filter((one) => claimsOnWrite(spec, one));
  return [...new Set(mounts.map(({ source }) => source))].flatMap((name) => {
    const pin = view.get('pin', name);
    if (pin?.hostname !== undefined || pin?.operation !== undefined) return [];
    const [writer] = tasksWithVolume(view, name)
      .map(({ task }) => task)
      .filter(({ desiredState }) => desiredState !== 'remove')
      .filter(({ nodeId }) => view.get('node', nodeId)?.description?.writtenVolumes?.names.includes(name))
      .sort((a, b) => positionOfTask(b) - positionOfTask(a));
    const facts = { created: true, stack: spec.annotations.labels[STACK_LABEL] };
    return writer ? [writeOf('pin', pinAt(view, name, writer.nodeId, facts))] : [];
  });
}

function pinInUse(view: StoreView, service: Service, name: string, nodeId: string): Change | undefined {
  const pin = view.get('pin', name);
  const stack = service.spec.annotations.labels[STACK_LABEL];
  if (pin?.hostname !== undefined && !isOneOfFormerReplicas(view, pin, nodeId)) {
    // A volume that was adopted before it had a user belongs to no stack yet, and would be in no stack's backup.
    const lacksStack = pin.stack === undefined && stack !== undefined && pin.operation === undefined;
    if (pin.nodeId !== nodeId || (pin.created === true && !lacksStack)) return undefined;
    return writeOf('pin', { ...pin, created: true, ...(lacksStack && { stack }) });
  }
  if (pin?.operation !== undefined || lastUserOf(view, name)?.task.nodeId !== nodeId) return undefined;
  return writeOf('pin', firstPinAt(view, name, nodeId, { created: true, stack }));
}

/** Whether the pin names one of several copies, which nothing uses now that the service has a single task elsewhere. */
function isOneOfFormerReplicas(view: StoreView, pin: VolumePin, nodeId: string): boolean {
  if (pin.perNode !== true || [pin.nodeId, pin.formerNodeId].includes(nodeId) || hasContainers(view, pin.id)) {
    return false;
  }
  return !tasksMounting(view, pin.id, pin.nodeId).some(({ desiredState }) => !isTerminal(desiredState));
}

function hasContainers(view: StoreView, name: string): boolean {
  return view.list('container').some(({ spec }) => spec.volumes.includes(name));
}

/**
 * Removes pins that all users of the volume have opted out of. Such a pin could name a stale copy by the time that a
 * service opts in again.
 */
function optedOut(view: StoreView, service: Service): readonly Change[] {
  const slots = new Set(view.tasksOfService(service.id).map(({ slot }) => slot));
  const names = service.spec.task.container.mounts
    .filter((mount) => pinSettingOf(mount) === false)
    .flatMap((mount) => [...slots].flatMap((slot) => volumeNameOf(service, mount, slot) ?? []));
  return [...new Set(names)].flatMap((name) => {
    const pin = view.get('pin', name);
    if (pin === undefined || pin.operation !== undefined || hasDriverSettings(pin.definition)) return [];
    const isNeeded =
      servicesMounting(view, name).some(({ mount }) => pinSettingOf(mount) !== false) || hasContainers(view, name);
    return isNeeded ? [] : [removalOf('pin', pin)];
  });
}
