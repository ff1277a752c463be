import type { Service, StackRevision } from '@skep/contracts';
import { DockerError, type InventoryImage } from '@skep/docker-api';
import { formerVersions, listedImageName } from '@skep/objects';
import type { ImageScan } from './image-catalog.ts';
import { isOwnName, wasPulled } from './image-supply.ts';

type Revision = Pick<StackRevision, 'images'>;

/** The names and pinned IDs of the images of services, of their rollback versions, and of the revisions of stacks. */
export function imageReferencesOf(services: readonly Service[], revisions: readonly Revision[]): ReadonlySet<string> {
  const containers = services.flatMap((service) =>
    [service, ...formerVersions(service)].map(({ spec }) => spec.task.container),
  );
  return new Set([
    ...containers.flatMap(({ image, imageId }) => (imageId === undefined ? [image] : [image, imageId])),
    ...revisions.flatMap(({ images }) => images),
  ]);
}

/** The IDs of the images that these references mean, and that no registry can give back. */
export function computeRetainedImages(references: ReadonlySet<string>, scan: ImageScan): ReadonlySet<string> {
  const { inventory } = scan;
  const records = new Map(scan.records.map((record) => [record.id, record]));
  const retainedFor = (reference: string): readonly InventoryImage[] => {
    const name = listedImageName(reference);
    const record = records.get(name ?? '');
    if (record?.imageId && !isOwnName(record)) return [];
    const meant = findUnambiguous(scan, reference);
    if (name === undefined || inventory.nameIn(reference) === undefined || isOwnName(record)) return meant;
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
