import type { ContainerSpec, ImageName, Service } from '@skep/contracts';
import { repositoryOf } from '@skep/docker-api';
import {
  formerVersions,
  imageIdentityOf,
  isBuildName,
  listedImageName,
  meaningsOf,
  rolledBackImagesOf,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isOwnName } from './image-supply.ts';
import { ownImageIdOf } from './running-images.ts';

/**
 * The records whose `replaced` must change, as they should be. It covers all tags of an image in the repository under
 * which it ran, because CI often pushes one for the commit and deploys another.
 */
export function computeReplacedNames(view: StoreView): readonly ImageName[] {
  const records = view.list('image').filter((one) => isOwnName(one) && !isBuildName(one.id, one.imageId));
  if (records.length === 0) return [];
  const keyOf = (container: ContainerSpec): string =>
    `${repositoryOf(listedImageName(container.image) ?? '')} ${ownImageIdOf(view, container)}`;
  const services = view.list('service');
  const current = new Set(services.map(({ spec }) => keyOf(spec.task.container)));
  const former = new Set(services.flatMap(formerImagesOf).map(keyOf));
  return records.flatMap(({ replaced = false, ...record }) => {
    // A name can mean another image for each stack, and goes for all of them at once.
    const keys = meaningsOf(record).map(({ imageId }) => `${repositoryOf(record.id)} ${imageId}`);
    const isCurrent = record.id.endsWith(':latest') || keys.some((key) => current.has(key));
    const isReplaced = !isCurrent && (replaced || keys.every((key) => former.has(key)));
    return isReplaced === replaced ? [] : { ...record, ...(isReplaced && { replaced: true }) };
  });
}

/** Caches `formerImagesOf`, because former versions are costly to rebuild. */
const FORMER_IMAGES = new WeakMap<Service, readonly ContainerSpec[]>();

/**
 * Without a pin or a build's tag, it is unknown which image a version ran. A build that was rolled back is left out,
 * because a deploy without --build still looks up its name.
 */
function formerImagesOf(service: Service): readonly ContainerSpec[] {
  const known = FORMER_IMAGES.get(service);
  if (known !== undefined) return known;
  const rolledBack = rolledBackImagesOf(service);
  const found = formerVersions(service)
    .map(({ spec }) => spec.task.container)
    .filter((one) => (isBuildName(one.image) ? !rolledBack.includes(imageIdentityOf(one)) : Boolean(one.imageId)));
  FORMER_IMAGES.set(service, found);
  return found;
}
