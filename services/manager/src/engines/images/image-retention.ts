import type { Service, StackRevision } from '@skep/contracts';
import { DockerError, type InventoryImage } from '@skep/docker-api';
import { formerVersions, listedImageName } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isImageId } from '../pool/engine-images.ts';
import type { ImageScan } from './image-catalog.ts';
import { isOwnName, wasPulled } from './image-supply.ts';

type Revision = Pick<StackRevision, 'images'>;

/** The names and pinned IDs of the images of services, of their rollback versions, and of the revisions of stacks. */
export function imageReferencesOf(services: readonly Service[], revisions: readonly Revision[]): ReadonlySet<string> {
  return new Set([...services.flatMap(referencesOf), ...revisions.flatMap(({ images }) => images)]);
}

/** A cache, because former versions are costly to rebuild, and ImageKeeper asks every few seconds. */
const REFERENCES = new WeakMap<Service, readonly string[]>();

function referencesOf(service: Service): readonly string[] {
  const references =
    REFERENCES.get(service) ??
    [service, ...formerVersions(service)]
      .map(({ spec }) => spec.task.container)
      .flatMap(({ image, imageId }) => (imageId === undefined ? [image] : [image, imageId]));
  REFERENCES.set(service, references);
  return references;
}

/** The IDs of the built and loaded images that services and revisions refer to. */
export function neededImageIds(view: StoreView): ReadonlySet<string> {
  const ids = [...imageReferencesOf(view.list('service'), view.list('revision'))].flatMap((reference) => {
    if (isImageId(reference)) return [reference];
    const record = view.get('image', listedImageName(reference) ?? '');
    return isOwnName(record) ? [record.imageId] : [];
  });
  return new Set(ids);
}

/** The IDs of the images that these references mean, and that no registry can give back. */
export function computeRetainedImages(references: ReadonlySet<string>, scan: ImageScan): ReadonlySet<string> {
  const { inventory } = scan;
  const records = new Map(scan.records.map((record) => [record.id, record]));
  const retainedFor = (reference: string): readonly InventoryImage[] => {
    const name = listedImageName(reference);
    const record = records.get(name ?? '');
    if (record?.imageId && !isOwnName(record)) return [];
    if (isImageId(reference)) return inventory.equivalentsOf(reference);
    if (isOwnName(record)) return inventory.equivalentsOf(record.imageId);
    const meant = findUnambiguous(scan, reference);
    if (name === undefined || inventory.nameIn(reference) === undefined) return meant;
    // Under a name that was not set through the cluster, each node runs its own image.
    const tagged = inventory.copiesTagged(name).map(({ image }) => image);
    return [...meant, ...tagged].filter((image) => !wasPulled(image, name));
  };
  return new Set([...references].flatMap(retainedFor).map(({ id }) => id));
}

function findUnambiguous({ inventory }: ImageScan, reference: string): readonly InventoryImage[] {
  try {
    const image = inventory.find(reference);
    return image === undefined ? [] : [image];
  } catch (error) {
    if (error instanceof DockerError) return [];
    throw error;
  }
}
