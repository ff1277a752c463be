import type { Runnable } from '@skep/ports';
import { KeyedController } from '../../state/reconcile/keyed-controller.ts';
import { OperationController } from '../local-volumes/operations/operation-controller.ts';
import { backupRunner } from './backup-runner.ts';
import { backupSchedules } from './backup-schedules.ts';
import { RepositoryTurns } from './repository-turns.ts';
import { RepositoryUpkeep, type UpkeepContext } from './repository-upkeep.ts';
import { restoreRunner } from './restore-runner.ts';
import { verificationRunner } from './verification-runner.ts';

/** The leader's loops that back up, restore and verify. */
export function createBackupComponents(context: UpkeepContext): readonly Runnable[] {
  const turns = new RepositoryTurns();
  return [
    new OperationController(context, backupRunner(turns)),
    new OperationController(context, restoreRunner(turns)),
    new OperationController(context, verificationRunner(turns)),
    new KeyedController({ ...context, decision: backupSchedules(() => context.random.objectId()) }),
    new RepositoryUpkeep(context, turns),
  ];
}
