import type { Runnable } from '@skep/ports';
import { KeyedController } from '../../state/reconcile/keyed-controller.ts';
import { OperationController } from '../local-volumes/operations/operation-controller.ts';
import { backupRunner } from './backup-runner.ts';
import { backupSchedules } from './backup-schedules.ts';
import type { ClusterBackupContext } from './saving/cluster-backup.ts';
import { RepositoryTurns } from './restic/repository-turns.ts';
import { RepositoryUpkeep } from './repository-upkeep.ts';
import { restoreRunner } from './restore-runner.ts';
import { verificationRunner } from './verification-runner.ts';

/** The leader's loops that back up, restore and verify. `hold` gives the API access to the RepositoryUpkeep. */
export function createBackupComponents(
  context: ClusterBackupContext,
  hold: (upkeep: RepositoryUpkeep) => Runnable,
): readonly Runnable[] {
  const turns = new RepositoryTurns();
  return [
    new OperationController(context, backupRunner(turns)),
    new OperationController(context, restoreRunner(turns)),
    new OperationController(context, verificationRunner(turns)),
    new KeyedController({ ...context, decision: backupSchedules(() => context.random.objectId()) }),
    hold(new RepositoryUpkeep(context, turns)),
  ];
}
