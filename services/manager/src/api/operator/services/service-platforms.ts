// A service is scheduled by its image's platforms, and no task is stopped for an image that cannot replace it.
import type { Platform, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  describeMisfit,
  emptyPlacement,
  imageIdentityOf,
  meaningsOf,
  runsOnAnyPlatform,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { hasAnyPlatform } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { candidatesFor, findMisfit, platformsOf } from '../../../engines/images/image-fit.ts';
import { hasOwnImage, recordOf } from './service-image.ts';

/** Gives a pinned spec the platforms of its built or loaded image. Clients send those of a registry's image. */
export function withImagePlatforms(view: StoreView, spec: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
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
  if (stored === undefined ? !hasOwnImage(spec) : hasSameImage(spec, stored)) return;
  const misfit = findMisfit(view, spec) ?? (stored && findAbandonedNode(view, spec, stored));
  if (misfit !== undefined) throw new RpcError('failed-precondition', misfit);
}

/** Describes a node where a global service runs and the new image cannot. Its task would not be replaced elsewhere. */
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

function hasSameImage(a: ServiceSpec, b: ServiceSpec): boolean {
  return imageIdentityOf(a.task.container) === imageIdentityOf(b.task.container);
}
