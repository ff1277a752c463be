import type { Service } from '@skep/contracts';
import { DockerError, type InventoryImage } from '@skep/docker-api';
import { formerVersions, listedImageName } from '@skep/objects';
import type { ImageScan } from './image-catalog.ts';
import { isOwnName, wasPulled } from './image-supply.ts';

/** The IDs of the images that a service or one of its rollback versions names, and that no registry can give back. */
export function computeRetainedImages(services: readonly Service[], scan: ImageScan): ReadonlySet<string> {
  const references = new Set(
    services.flatMap((service) => [service, ...formerVersions(service)].map(({ spec }) => spec.task.container.image)),
  );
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
