import { type Principal, roleDenial } from '@skep/access';
import { hostnameIn, pathWithin, repositoryDirectoryOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hostPathOfVolume } from '../../../volumes/backups/policies/stack-volumes.ts';
import type { HostFolder } from '../../../volumes/local-volumes/operations/operation-state.ts';
import { deny } from '../base/errors.ts';

/** What a restore or undo on that node replaces, if the volume is a host path. Throws RpcError if it may not. */
export function planHostFolder(
  view: StoreView,
  principal: Principal,
  name: string,
  nodeId: string,
): { readonly folder?: HostFolder; readonly warnings: readonly string[] } {
  const path = hostPathOfVolume(view, name);
  if (path === undefined) return { warnings: [] };
  deny(roleDenial(principal, 'admin', 'Restoring a path of a node'));
  const pinned = view.list('pin').flatMap((pin) => (pin.nodeId === nodeId && hostPathOfVolume(view, pin.id)) || []);
  const repository = repositoryDirectoryOf(view.cluster()?.backups?.repository ?? '') ?? [];
  const spared = [pinned, repository].flat().flatMap((other) => pathWithin(path, other) || []);
  const warning =
    `The files in ${path} on node ${hostnameIn(view, nodeId)} are replaced` +
    `${spared.length === 0 ? '' : `, except for ${spared.join(', ')}`}. ` +
    'A program outside Docker that writes there is not stopped.';
  return { folder: { path, spared }, warnings: [warning] };
}
