import { DockerError } from '../docker-error.ts';
import { type InventoryImage, repositoryOf } from './image-inventory.ts';

/** A container of the image, on any node. */
export interface ImageUser {
  readonly Id: string;
  readonly State: string;
}

export interface RemovalRequest {
  /** As the client wrote it. */
  readonly reference: string;
  /** False when the reference is an id. */
  readonly isName: boolean;
  readonly force: boolean;
}

/** Whether removing the name leaves the image with none. Digests go with the last tag of their repository. */
export function isLastName({ tags, digests }: InventoryImage, name: string): boolean {
  if (name.includes('@')) return tags.length === 0 && digests.length === 1;
  return tags.length === 1 && digests.every((digest) => repositoryOf(digest) === repositoryOf(name));
}

/**
 * Throws the conflict with which one engine would refuse to delete the image. Engines see only their own containers
 * and names, so without this check some would delete their copy before another one refuses.
 */
export function refuseDeletion(
  image: InventoryImage,
  facts: { readonly users: readonly ImageUser[]; readonly isParent: boolean },
  { reference, isName, force }: RemovalRequest,
): void {
  const id = image.id.slice(7, 19);
  const conflict = (text: string): DockerError => new DockerError(409, `conflict: unable to ${text}`);
  const user = facts.users[0]?.Id.slice(0, 12);
  if (isName) {
    if (force || user === undefined) return;
    const reason = `container ${user} is using its referenced image ${id}`;
    throw conflict(`remove repository reference "${reference}" (must force) - ${reason}`);
  }
  const running = facts.users.find(({ State }) => ['running', 'paused', 'restarting'].includes(State))?.Id.slice(0, 12);
  if (facts.isParent) throw conflict(`delete ${id} (cannot be forced) - image has dependent child images`);
  if (running !== undefined) {
    throw conflict(`delete ${id} (cannot be forced) - image is being used by running container ${running}`);
  }
  if (force) return;
  if (image.tags.length > 1 || new Set([...image.tags, ...image.digests].map(repositoryOf)).size > 1) {
    throw conflict(`delete ${id} (must be forced) - image is referenced in multiple repositories`);
  }
  if (user !== undefined)
    throw conflict(`delete ${id} (must be forced) - image is being used by stopped container ${user}`);
}
