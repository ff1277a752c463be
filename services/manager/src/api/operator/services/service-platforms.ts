// A service is scheduled by its image's platforms, and no task is stopped for an image that cannot replace it.
import type { Node, Platform, Service, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  describeMisfit,
  emptyPlacement,
  imageIdentityOf,
  isEligibleFor,
  meaningsOf,
  meetsConstraintsOf,
  resolveReplicas,
  runsOnAnyPlatform,
  slotFinderOf,
  volumeNameOf,
  volumeScopeOf,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { hasAnyPlatform, siteOf } from '@skep/scheduling';
import { featureLevelOf, LEVEL_OF_SAFE_IMAGES, type StoreView } from '@skep/store';
import { hasOwnImage, recordOf } from './service-image.ts';

/** Gives a pinned spec the platforms of its built or loaded image. Clients send those of a registry's image. */
export function withImagePlatforms(view: StoreView, spec: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  if (featureLevelOf(view.cluster()) < LEVEL_OF_SAFE_IMAGES) return spec;
  const platforms = runsOnAnyPlatform(spec) ? [] : computePlatforms(view, spec, stored);
  if (deepEqual(platforms, platformsOf(spec))) return spec;
  return { ...spec, task: { ...spec.task, placement: { ...(spec.task.placement ?? emptyPlacement()), platforms } } };
}

function computePlatforms(view: StoreView, spec: ServiceSpec, stored: ServiceSpec | undefined): readonly Platform[] {
  const given = platformsOf(spec);
  if (!hasOwnImage(spec)) {
    const isLeftOver = stored !== undefined && hasOwnImage(stored) && !spec.task.container.image.includes('@');
    return isLeftOver && deepEqual(given, platformsOf(stored)) ? [] : given;
  }
  // Learning the platforms of the image that already runs is no reason for an update, which would run a job again.
  if (stored !== undefined && hasSameImage(spec, stored)) return given.length > 0 ? given : platformsOf(stored);
  const record = recordOf(view, spec);
  const { imageId = record?.imageId } = spec.task.container;
  const known = record && meaningsOf(record).find((one) => one.imageId === imageId);
  return known?.platforms?.items ?? [];
}

/** Throws RpcError for a new image that does not fit. A new service from a registry may wait for a node to join. */
export function refuseMisfit(view: StoreView, spec: ServiceSpec, stored: ServiceSpec | undefined): void {
  if (featureLevelOf(view.cluster()) < LEVEL_OF_SAFE_IMAGES) return;
  if (stored === undefined ? !hasOwnImage(spec) : hasSameImage(spec, stored)) return;
  const misfit = findMisfit(view, spec) ?? (stored && findAbandonedNode(view, spec, stored));
  if (misfit !== undefined) throw new RpcError('failed-precondition', misfit);
}

/** Why the image runs on none of the nodes that could take one of the service's tasks. */
export function findMisfit(view: StoreView, spec: ServiceSpec): string | undefined {
  if (platformsOf(spec).length === 0) return undefined;
  const nodes = distinctSlotsOf(view, spec)
    .map((slot) => candidatesFor(view, spec, slot))
    .find((ofSlot) => ofSlot.length > 0 && !ofSlot.some((node) => hasAnyPlatform(node, platformsOf(spec))));
  return nodes && describeMisfit(spec.task.container.image, platformsOf(spec), nodes[0]?.description);
}

/** Slots differ in their nodes only if each has a volume of its own, and then only those whose volume has a pin. */
function distinctSlotsOf(view: StoreView, spec: ServiceSpec): readonly number[] {
  const pinned = spec.task.container.mounts
    .filter((mount) => volumeScopeOf(mount) === 'slot')
    .map((mount) => slotFinderOf(draftOf(view, spec), mount))
    .flatMap((slotsOf) => view.list('pin').flatMap(({ id }) => slotsOf(id)));
  return [...new Set([1, ...pinned.filter((slot) => slot <= (resolveReplicas(spec.mode) ?? Infinity))])];
}

function draftOf(view: StoreView, spec: ServiceSpec): Pick<Service, 'id' | 'spec'> {
  return { id: view.byName('service', spec.annotations.name)?.id ?? '', spec };
}

/** The nodes that a slot's constraints and volumes allow. Those that are down or not active count only if all are. */
export function candidatesFor(view: StoreView, spec: ServiceSpec, slot = 1): readonly Node[] {
  const sites = spec.task.container.mounts.flatMap((mount) => {
    const name = volumeNameOf(draftOf(view, spec), mount, slot);
    return name === undefined ? [] : siteOf(view, spec, { name, mount });
  });
  const allowed = view
    .list('node')
    .filter((node) => node.description?.engine.version && meetsConstraintsOf(spec.task, node))
    .filter(({ id }) => sites.every((site) => site.kind !== 'only' || site.nodeIds.includes(id)));
  const usable = allowed.filter((node) => isEligibleFor(spec.task, node) && node.status.state !== 'down');
  return usable.length > 0 ? usable : allowed;
}

/** A global service's task is not replaced on another node. */
function findAbandonedNode(view: StoreView, spec: ServiceSpec, stored: ServiceSpec): string | undefined {
  const service = spec.mode.kind === 'global' ? view.byName('service', stored.annotations.name) : undefined;
  if (service === undefined) return undefined;
  const running = view.tasksOfService(service.id).filter(({ status }) => status.state === 'running');
  const node = candidatesFor(view, spec).find(
    (one) => !hasAnyPlatform(one, platformsOf(spec)) && running.some(({ nodeId }) => nodeId === one.id),
  );
  const misfit = describeMisfit(spec.task.container.image, platformsOf(spec), node?.description);
  return misfit && `${misfit} To leave the node out, add a constraint.`;
}

function platformsOf({ task }: ServiceSpec): readonly Platform[] {
  return task.placement?.platforms ?? [];
}

function hasSameImage(a: ServiceSpec, b: ServiceSpec): boolean {
  return imageIdentityOf(a.task.container) === imageIdentityOf(b.task.container);
}
