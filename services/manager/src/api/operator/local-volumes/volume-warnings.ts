import type { Mount, Service, ServiceSpec } from '@skep/contracts';
import {
  claimsOnWrite,
  isExternalVolume,
  isJob,
  isOnNodeDisk,
  pinningOf,
  runsOneTask,
  SHARE_VOLUMES_LABEL,
  stackOfSpec,
  volumeNameOf,
  volumeScopeOf,
  writesAlone,
} from '@skep/objects';
import { claimsPin, placeOfPin, servicesMounting, siteOf } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { holdsReplicas } from '../services/sharing-decisions.ts';

/** What may surprise a user about a service's local volumes. The sentences do not name the service. */
export function computeVolumeWarnings(view: StoreView, service: Service): readonly string[] {
  return warningsOf(view, service, service.spec.task.container.mounts);
}

/** The warnings about where replicas and their data are, without those about what an update does. */
export function replicaWarnings(view: StoreView, service: Service): readonly string[] {
  const { spec } = service;
  return warningsOf(
    view,
    service,
    spec.task.container.mounts.filter((mount) => isForAllReplicas(spec, mount)),
  );
}

function warningsOf(view: StoreView, service: Service, mounts: readonly Mount[]): readonly string[] {
  return [...new Set(mounts.flatMap((mount) => warningOf(view, service, mount) ?? []))];
}

function isForAllReplicas(spec: ServiceSpec, mount: Mount): boolean {
  return pinningOf(spec, mount) === 'follows' && volumeScopeOf(mount) !== 'slot' && !runsOneTask(spec);
}

function warningOf(view: StoreView, service: Service, mount: Mount): string | undefined {
  const { spec } = service;
  if (pinningOf(spec, mount) === 'ignores') return undefined;
  const name = volumeNameOf(service, mount, 1) ?? mount.source;
  const pin = view.get('pin', name);
  if (!isOnNodeDisk(mount.volume) || !isOnNodeDisk(pin?.definition)) return undefined;
  const isPerSlot = volumeScopeOf(mount) === 'slot';
  const subject = `volume "${isPerSlot ? mount.source : name}"`;
  if (isForAllReplicas(spec, mount)) {
    const site = siteOf(view, spec, { name, mount });
    const isFree = site.kind === 'free' || site.kind === 'except';
    // Its replicas keep to the nodes that have the volume, which somebody created there on purpose.
    if (site.kind === 'only' && (!site.pins || (pin === undefined && !isClaimed(view, name)))) return undefined;
    if (!isFree) {
      if (holdsReplicas(service)) return undefined;
      // A stack's later deploys recognize the sentence of its first, when the volume had no node yet.
      const place = pin?.nodeId && stackOfSpec(spec) === undefined ? `node ${placeOfPin(view, pin)}` : 'one node';
      return (
        `${subject} is pinned to ${place}, so all replicas run there and share it. For a separate copy on each ` +
        'node, set "x-pin: false" on the volume, or volume-pin=false in --mount.'
      );
    }
    if (mount.readOnly || mount.existingVolume === true || isExternalVolume(spec.task, mount)) return undefined;
    if (servicesMounting(view, name).some((use) => claimsOnWrite(use.service.spec, use.mount))) return undefined;
    return (
      `several replicas write to ${subject}, and each node has its own copy of it. Two on one node can corrupt ` +
      'a database. To keep one copy and run all replicas on its node, set "x-pin: true" on the volume, or volume-pin ' +
      'in --mount.'
    );
  }
  const startsFirst = [spec.update, spec.rollback].some((config) => config?.order === 'start-first');
  if (!startsFirst || mount.readOnly || isJob(spec.mode) || (mount.project?.pinsOnWrite && !pin)) return undefined;
  if (writesAlone(service)) {
    return (
      `its updates stop the old task first despite start-first, because two servers can corrupt ${subject}. If the ` +
      `program allows two writers, give the service the label ${SHARE_VOLUMES_LABEL}=true.`
    );
  }
  return (
    `with the order start-first, the old and the new task both write to ${subject} for a moment, which can ` +
    'corrupt a database. Use stop-first unless the program allows two writers.'
  );
}

function isClaimed(view: StoreView, name: string): boolean {
  return servicesMounting(view, name).some(({ service, mount }) => claimsPin(view, service.spec, { name, mount }));
}
