import type { StackOperation, StackRevision } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import type { RestoredRelease } from './operations/operation-state.ts';

/** What the backups and restores of a stack need from its revisions. Each step can be repeated. */
export interface StackReleases {
  /**
   * Records the present services if no revision has them. Undefined while a release or a migration is under way.
   * Rejects with OperationFailure if only the end of the deploy `deployNumber`, which waits for the caller, would help.
   */
  findRunning(
    stack: string,
    signal: AbortSignal,
    deployNumber?: number,
  ): Promise<{ readonly revision?: StackRevision } | undefined>;
  /** Whether the newest revision has succeeded, and all services are healthy. */
  isHealthy(stack: string): boolean;
  /** Whether a release that restores this backup on failure has yet to close its routes. */
  mustClose(backup: StackOperation): boolean;
  /** Resolves once no visitor can write any more. The release cancels the backup if that cannot be achieved. */
  close(backup: StackOperation, signal: AbortSignal): Promise<void>;
  /** Names the backup in the revision, if its deploy still waits for that. */
  noteBackup(stack: string, number: number, backupId: string, signal: AbortSignal): Promise<void>;
  /** The store as it would be with the services of the revision. */
  viewAt(stack: string, number: number): StoreView;
  /**
   * Rolls back the stopped stack. Resolves when its services are written, with the revision that ran before. Rejects
   * with OperationFailure if they could not be.
   */
  restore(operation: StackOperation, release: RestoredRelease, signal: AbortSignal): Promise<StackRevision>;
  /** Returns to the revision that ran before, if `restore` has left it. */
  takeBack(operation: StackOperation, release: RestoredRelease, signal: AbortSignal): Promise<void>;
  /** Resolves with the operation's last revision, when that has been judged. Undefined if it has none. */
  awaitVerdict(operation: StackOperation, signal: AbortSignal): Promise<StackRevision | undefined>;
}
