import type { ContainerSpec, Service } from '@skep/contracts';
import { isTerminal, listedImageName } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isImageId } from '../pool/engine-images.ts';
import { isOwnName } from './image-supply.ts';

/** A service's use of an image that no registry has. */
export interface ImageUse {
  readonly service: Service;
  readonly image: string;
  readonly imageId: string;
}

/** The built, pushed and loaded images of all services and jobs. An unfinished update also runs earlier ones. */
export function computeImageUses(view: StoreView): readonly ImageUse[] {
  return view.list('service').flatMap((service) => {
    const { id, spec, updateStatus } = service;
    const isMixed = updateStatus !== undefined && !['completed', 'rollback-completed'].includes(updateStatus.state);
    const tasks = isMixed ? view.tasksOfService(id).filter(({ status }) => !isTerminal(status.state)) : [];
    const containers = new Set([...tasks.map((task) => task.spec.container), spec.task.container]);
    const names = new Map([...containers].map((container) => [ownImageIdOf(view, container), container.image]));
    return [...names].flatMap(([imageId, image]) => (imageId === undefined ? [] : { service, image, imageId }));
  });
}

/** Undefined if a registry has the container's image, or if its name was never set through the cluster. */
export function ownImageIdOf(view: StoreView, { image, imageId }: ContainerSpec): string | undefined {
  if (isImageId(image)) return image;
  const record = view.get('image', listedImageName(image) ?? '');
  if (imageId) return record?.inRegistry === true && record.imageId === imageId ? undefined : imageId;
  return isOwnName(record) ? record.imageId : undefined;
}
