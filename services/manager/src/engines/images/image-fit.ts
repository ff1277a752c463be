// Which nodes could run a service, and whether its image fits them.
import type { Node, Platform, Service, ServiceSpec } from '@skep/contracts';
import {
  describeMisfit,
  isEligibleFor,
  meetsConstraintsOf,
  resolveReplicas,
  slotFinderOf,
  volumeNameOf,
  volumeScopeOf,
} from '@skep/objects';
import { hasAnyPlatform, siteOf } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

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

export function platformsOf({ task }: ServiceSpec): readonly Platform[] {
  return task.placement?.platforms ?? [];
}
