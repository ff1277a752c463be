// restic cannot tell a repository that was never created from one whose share is not mounted. The cluster can.
import type { VolumePin } from '@skep/contracts';
import { minuteOf, positionOfSuccess, type RepositorySnapshot } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { OperationFailure } from '../../local-volumes/operation-errors.ts';
import { type Restic, ResticFailure } from './restic.ts';

export class RepositoryVanished extends OperationFailure {}

/** All snapshots, or undefined after creating the repository. Fails if it has had backups and is gone. */
export async function openRepository(
  view: StoreView,
  restic: Restic,
): Promise<readonly RepositorySnapshot[] | undefined> {
  const { setAtMs = 0, state } = view.cluster()?.backups ?? {};
  const stateAtMs =
    restic.repository.isDirectory || positionOfSuccess(state) <= setAtMs ? 0 : (state?.succeededAtMs ?? 0);
  const lastAtMs = view.list('pin').reduce((last, pin) => Math.max(last, savedAtMs(view, restic, pin) ?? 0), stateAtMs);
  if (lastAtMs === 0) return restic.open();
  try {
    return await restic.snapshots();
  } catch (error) {
    if (!(error instanceof ResticFailure && error.mayLackRepository)) throw error;
    throw vanished(restic, `cannot be found, although it had a backup at ${minuteOf(lastAtMs)}. ${error.message}`);
  }
}

/** When the volume was last saved in the repository that this restic sees. Undefined if it never was. */
export function savedAtMs(view: StoreView, { repository, engine }: Restic, pin: VolumePin): number | undefined {
  const { succeededAtMs, nodeId = pin.nodeId } = pin.backup ?? {};
  const isSeen = !repository.isDirectory || nodeId === engine.nodeId;
  return isSeen && positionOfSuccess(pin.backup) > (view.cluster()?.backups?.setAtMs ?? 0) ? succeededAtMs : undefined;
}

/** `problem` continues a sentence about the repository, and ends it. */
export function vanished({ repository: { address } }: Restic, problem: string): RepositoryVanished {
  return new RepositoryVanished(
    `The repository ${address} ${problem} Check that its storage is mounted and complete. To go on without the ` +
      `earlier backups, run "swarmctl cluster update --backup-repository ${address}".`,
  );
}
