import type { BackupsMethods } from '@skep/contracts';
import { NO_BACKUP_REPOSITORY } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { usedArtifacts } from '../../../volumes/backups/artifacts/used-artifacts.ts';
import type { RepositoryUpkeep } from '../../../volumes/backups/repository-upkeep.ts';
import { OperationFailure } from '../../../volumes/local-volumes/operation-errors.ts';
import type { StoreAccess } from '../base/store-access.ts';

export interface ArtifactBackupDependencies {
  /** Undefined unless this manager leads. */
  readonly repositoryUpkeep: () => Pick<RepositoryUpkeep, 'backUpArtifacts'> | undefined;
}

/** Serves BackUpArtifacts. */
export function artifactBackup(
  access: StoreAccess,
  { repositoryUpkeep }: ArtifactBackupDependencies,
): RpcHandlers<BackupsMethods>['backUpArtifacts'] {
  return async (_request, context, out) => {
    const view = await access.read(context);
    const artifacts = usedArtifacts(view);
    if (artifacts.length === 0) return;
    if (view.cluster()?.backups === undefined) throw new RpcError('failed-precondition', NO_BACKUP_REPOSITORY);
    const upkeep = repositoryUpkeep();
    if (upkeep === undefined) throw new RpcError('unavailable', 'The leader is not ready yet. Try again.');
    const results = await upkeep.backUpArtifacts(artifacts, context.signal).catch((error: unknown) => {
      throw error instanceof OperationFailure ? new RpcError('failed-precondition', error.message) : error;
    });
    for (const result of results) await out.write(result);
  };
}
