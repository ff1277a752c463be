import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { repositoryOf } from './repository.ts';
import { Restic } from './restic.ts';

/** A node's restic, whose helpers belong to the operation. */
export function resticOf(run: OperationRun, nodeId: string): Restic {
  const options = { ...run.helperOptions(nodeId), onActivity: () => run.reportActivity() };
  return new Restic(run.context.pool.engine(nodeId), repositoryOf(run.view), run.operation.id, options);
}
