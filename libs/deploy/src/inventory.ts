import type { Network, Service, Volume } from '@skep/contracts';
import type { FileKind } from '@skep/objects';
import type { Control } from './control/control.ts';
import { fileMethods, type FileObject } from './control/file-objects.ts';
import { listNetworks, listVolumes } from './control/listing.ts';
import { servicesByKey } from './members.ts';

export const FILE_KINDS = ['secret', 'config'] as const;

/** The cluster's objects that a stack can own or refer to. */
export interface Inventory extends Readonly<Record<FileKind, readonly FileObject[]>> {
  readonly services: ReadonlyMap<string, Service>;
  readonly network: readonly Network[];
  readonly volume: readonly Volume[];
}

export async function readInventory(control: Control): Promise<Inventory> {
  const [services, network, volume, secret, config] = await Promise.all([
    servicesByKey(control),
    listNetworks(control),
    listVolumes(control),
    fileMethods(control, 'secret').list(),
    fileMethods(control, 'config').list(),
  ]);
  return { services, network, volume, secret, config };
}
