import type { Principal } from '@skep/access';
import type { Operation, WayBack } from '@skep/contracts';
import { NO_BACKUP_REPOSITORY, routesOf } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { stayingServices } from '../../../state/revision-content.ts';
import { savedPinsOf } from '../../../volumes/backups/policies/stack-volumes.ts';
import { isRestorable } from '../backups/restore-target.ts';
import { previewStackBackup } from '../backups/stack-backup-plan.ts';

/** A release's backup and way back, from those asked for. Throws RpcError if the stack cannot have them. */
export function planSafeguards(
  view: StoreView,
  stack: string,
  { takesBackup, onFailure }: { readonly takesBackup: boolean; readonly onFailure?: WayBack | undefined },
  principal: Principal,
): Pick<Operation, 'takesBackup' | 'onFailure'> & { readonly warnings: readonly string[] } {
  const restores = onFailure === 'restore';
  const pins = savedPinsOf(view, stack);
  if (!takesBackup && !restores) return { ...(onFailure && { onFailure }), warnings: [] };
  if (pins.length > 0 && view.cluster()?.backups === undefined) {
    const remedy =
      'To do without a way back to its data, ask for no backup and no restore; an upgrade needs --no-backup.';
    throw new RpcError(
      'failed-precondition',
      `Stack "${stack}" has data, and cannot be backed up. ${NO_BACKUP_REPOSITORY} ${remedy}`,
    );
  }
  const warnings = previewStackBackup(view, stack, principal);
  // Without data, the former services are all that a restore would bring back.
  if (pins.length === 0) return { ...(onFailure && { onFailure: 'rollback' }), warnings };
  if (!restores) return { takesBackup: true, ...(onFailure && { onFailure }), warnings };
  const fixed = pins.find(({ id }) => !isRestorable(view, id));
  if (fixed !== undefined) {
    throw new RpcError(
      'failed-precondition',
      `The volume "${fixed.id}" has driver options, so a failure could not restore it. ` +
        'Release without a restore on failure, or give the volume "x-backup: false".',
    );
  }
  return { takesBackup: true, onFailure, warnings: [...warnings, ...openingsOf(view, stack)] };
}

function openingsOf(view: StoreView, stack: string): readonly string[] {
  const services = stayingServices(view, stack);
  const loss = 'so a restore loses what their clients write during the release';
  if (services.some(({ endpoint }) => endpoint.ports.length > 0))
    return [`The published ports of ${stack} stay open, ${loss}.`];
  const hasRoutes = services.some(({ spec }) => routesOf(spec).length > 0);
  return hasRoutes ? [] : [`Stack ${stack} has no routes to close. Its services stay reachable, ${loss}.`];
}
