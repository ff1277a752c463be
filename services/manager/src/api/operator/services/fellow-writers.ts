// Which services write to the same directory of a pinned volume, or of a global service's copy of a volume.
import type { Mount, Service } from '@skep/contracts';
import { directoryOf, isOnNodeDisk, pinningOf, volumeNameOf, writesOverlap } from '@skep/objects';
import { claimsPin } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

export interface ServiceWrite {
  readonly before: Service | undefined;
  readonly after: Service;
}

export interface FellowWriter {
  readonly volume: string;
  readonly other: Service;
  /** The service did not write there before the change. */
  readonly isNew: boolean;
}

/** The other services that write where `after` does, once for each pair of mounts. */
export function findFellowWriters(
  view: StoreView,
  { before, after }: ServiceWrite,
  services: readonly Service[],
): readonly FellowWriter[] {
  const had = before === undefined ? [] : writesOf(before);
  return writesOf(after).flatMap(({ volume, mount: own }) => {
    const isNew = !had.some((one) => one.volume === volume && directoryOf(own).startsWith(directoryOf(one.mount)));
    const pin = view.get('pin', volume);
    return services.flatMap((other) =>
      (other.id === after.id ? [] : writesOf(other)).flatMap(({ volume: name, mount }) => {
        if (name !== volume || !writesOverlap(own, mount)) return [];
        const pinnings = [pinningOf(after.spec, own), pinningOf(other.spec, mount)];
        const isClaimed =
          claimsPin(view, after.spec, { name, mount: own }) || claimsPin(view, other.spec, { name, mount });
        const isPinned = isClaimed || (pin !== undefined && pinnings.includes('follows'));
        const isGlobal = [after, other].some(({ spec }) => spec.mode.kind === 'global');
        if (!(isPinned || isGlobal) || ![pin?.definition, mount.volume].every(isOnNodeDisk)) return [];
        return [{ volume, other, isNew }];
      }),
    );
  });
}

type Writes = readonly { readonly volume: string; readonly mount: Mount }[];

/** Caches `writesOf`. Writing one service calls it for all others, whose objects stay the same until they change. */
const WRITES = new WeakMap<Service, Writes>();

/** The volumes that the service writes to, with their mounts. Volume names are expanded for the first slot only. */
export function writesOf(service: Service): Writes {
  const known = WRITES.get(service);
  if (known !== undefined) return known;
  const writes = service.spec.task.container.mounts.flatMap((mount) => {
    const volume = mount.readOnly ? undefined : volumeNameOf(service, mount, 1);
    return volume === undefined ? [] : [{ volume, mount }];
  });
  WRITES.set(service, writes);
  return writes;
}
