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

/** A directory can be another repository on each node. Nobody could then list or restore the whole backup. */
export async function mustShareRepository(all: readonly Restic[]): Promise<void> {
  const [first, ...others] = new Map(all.map((restic) => [restic.engine.nodeId, restic])).values();
  if (first?.repository.isDirectory !== true || others.length === 0) return;
  const call = { purpose: 'open the repository', command: ['restic', 'cat', 'config', '--no-lock'], isQuery: true };
  const configOf = (restic: Restic): Promise<string> =>
    restic.run(call).then(String, (error: unknown) => {
      if (error instanceof ResticFailure && error.mayLackRepository) return '';
      throw error;
    });
  const [config, ...configs] = await Promise.all([first, ...others].map(configOf));
  const other = others.find((_, at) => configs[at] !== config);
  if (other === undefined) return;
  throw new OperationFailure(
    `The stack has volumes on the nodes ${first.engine.name} and ${other.engine.name}, which do not share the ` +
      `directory ${first.repository.address}. Use remote storage, or mount shared storage there on every node.`,
  );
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
