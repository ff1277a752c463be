// Which services may write to one data directory at the same time. See decision 42.
import type { Mount, Service, ServiceSpec, SharingDecision } from '@skep/contracts';
import { exclusiveServerOf } from '../services/own-program.ts';

/** A service label. With "true", its tasks may write to a pinned volume beside any others. */
export const SHARE_VOLUMES_LABEL = 'com.skep.share-volumes';

export function sharesVolumes({ annotations }: ServiceSpec): boolean {
  return annotations.labels[SHARE_VOLUMES_LABEL] === 'true';
}

/** Whether it is a database whose tasks must never overlap, whatever its update order. */
export function needsDataForItself(spec: ServiceSpec): boolean {
  const { container } = spec.task;
  const keepsData = container.mounts.some(({ source, readOnly }) => source !== '' && !readOnly);
  return keepsData && !sharesVolumes(spec) && exclusiveServerOf(container) !== undefined;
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
