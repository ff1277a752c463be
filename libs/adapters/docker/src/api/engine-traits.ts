import { EngineError, type FileOwner } from '@skep/ports';
import type { InfoJson } from './engine-json.ts';

/** What the body of a new container depends on in its engine. */
export interface EngineTraits {
  /** The negotiated API's minor number: 41 for 1.41. */
  readonly apiMinor: number;
  readonly hasSelinux: boolean;
  readonly hasAppArmor: boolean;
}

export function toTraits(apiMinor: number, info: InfoJson): EngineTraits {
  return { apiMinor, hasSelinux: isEnabled(info, 'selinux'), hasAppArmor: isEnabled(info, 'apparmor') };
}

/**
 * The node's ids of a container's root. The API reports userns-remap's offsets in one place only: the engine appends
 * "/UID.GID" to its data directory.
 */
export function toContainerRoot(info: InfoJson): FileOwner {
  if (!isEnabled(info, 'userns')) return { uid: 0, gid: 0 };
  const ids = /\/(\d+)\.(\d+)$/.exec(info.DockerRootDir ?? '');
  if (ids !== null) return { uid: Number(ids[1]), gid: Number(ids[2]) };
  const message =
    `cannot set the owner of secrets and configs: the engine remaps users, but its data directory ` +
    `"${info.DockerRootDir}" does not end in their ids. Run this service on another node.`;
  throw new EngineError('failed', message, 'terminal');
}

/** Whether containerd holds the images, as is the default from Engine 29 on. */
export function usesContainerdStore(info: InfoJson): boolean {
  return (info.DriverStatus ?? []).some(([, value]) => value === 'io.containerd.snapshotter.v1');
}

/** An entry is "name=seccomp,profile=default". */
function isEnabled(info: InfoJson, feature: string): boolean {
  return (info.SecurityOptions ?? []).some((entry) => entry.split(',').includes(`name=${feature}`));
}
