// Which services may write to one data directory at the same time. See decision 42.
import type { Mount, Service, ServiceSpec, SharingDecision } from '@skep/contracts';
import { routesOf } from '../networks/routes.ts';
import { isLocalVolume, isOnNodeDisk, pinSettingOf, runsOneTask, volumeScopeOf } from './local-volumes.ts';

/** A service label. With "true", its tasks may write beside any others. With "false", never beside each other. */
export const SHARE_VOLUMES_LABEL = 'com.skep.share-volumes';

export function sharingLabelOf({ annotations }: ServiceSpec): boolean | undefined {
  const value = annotations.labels[SHARE_VOLUMES_LABEL];
  return value === undefined ? undefined : value === 'true';
}

/** Whether the service's own tasks may write to one volume at the same time. */
export function sharesVolumes(service: Service): boolean {
  return sharingLabelOf(service.spec) ?? sharingBetween(service, service)?.allowed ?? asksToShare(service.spec);
}

/** Whether the spec implies `sharesVolumes` without the label. The API stores a decision where the answer differs. */
export function asksToShare(spec: ServiceSpec): boolean {
  return expectsWriters(spec) || (!runsOneTask(spec) && commonMountsOf(spec).length > 0);
}

/** Whether it has a route or autoscaling, or each volume that it writes to has `x-pin` or is on no node's disk. */
export function expectsWriters(spec: ServiceSpec): boolean {
  const isDeclared = (mount: Mount): boolean => pinSettingOf(mount) !== undefined || !isOnNodeDisk(mount.volume);
  return routesOf(spec).length > 0 || spec.autoscale !== undefined || dataMountsOf(spec).every(isDeclared);
}

/** Whether a task must stop before its successor starts, whatever the update order. */
export function writesAlone(service: Service): boolean {
  return !sharesVolumes(service) && service.spec.task.container.mounts.some(isWritable);
}

/** The volumes that all replicas write to. None if each replica also has one of its own, where it keeps its data. */
export function commonMountsOf(spec: ServiceSpec): readonly Mount[] {
  const mounts = spec.mode.kind === 'replicated' ? dataMountsOf(spec) : [];
  return mounts.every((mount) => volumeScopeOf(mount) === 'service') ? mounts : [];
}

/** The volumes that it writes to. A project's file does not count, because it is most often only read. */
export function dataMountsOf({ task }: ServiceSpec): readonly Mount[] {
  return task.container.mounts.filter((one) => isWritable(one) && isLocalVolume(one) && !one.project?.pinsOnWrite);
}

function isWritable({ source, readOnly }: Mount): boolean {
  return source !== '' && !readOnly;
}

/** The decision in force. Unless it allows both to run, its `serviceId` is that of the one that goes first. */
export function sharingBetween(a: Service, b: Service): SharingDecision | undefined {
  const ofA = a.sharing?.items.find(({ serviceId }) => serviceId === b.id);
  const ofB = b.sharing?.items.find(({ serviceId }) => serviceId === a.id);
  if (ofA === undefined || ofB === undefined) return ofA ?? ofB;
  const isNewer = ofA.sequence === ofB.sequence ? a.id > b.id : ofA.sequence > ofB.sequence;
  return isNewer ? ofA : ofB;
}

/** The directory that a mount uses within its volume. It ends with a slash. */
export function directoryOf({ volume }: Mount): string {
  return `/${volume?.subpath ?? ''}/`.replace(/\/(\.?\/)+/g, '/');
}

/** Without a trailing slash. */
export function targetOf({ target }: Mount): string {
  return target.replace(/(.)\/+$/, '$1');
}

/** Whether two mounts of one volume can write to the same files. */
export function writesOverlap(a: Mount, b: Mount): boolean {
  const [first, second] = [directoryOf(a), directoryOf(b)];
  return !a.readOnly && !b.readOnly && (first.startsWith(second) || second.startsWith(first));
}
