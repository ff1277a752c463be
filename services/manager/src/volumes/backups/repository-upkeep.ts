import { Permits } from '@skep/adapter-system';
import { backOffMs, messageOf, mustExist } from '@skep/base';
import type {
  BackUpArtifactsResponse,
  BackupScheduleStatus,
  BackupSettings,
  StateBackupRun,
  StateBackups,
  VolumePin,
} from '@skep/contracts';
import { computeScheduleStep, repositoryDirectoryOf, repositorySinceMs } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { type ChangeEvent, updateOf, writeOf } from '@skep/store';
import type { NodeEngine } from '../../engines/pool/node-engine.ts';
import { CLUSTER_KEY, KeyedJobs } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges, proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { Interruption } from '../local-volumes/operation-errors.ts';
import { ArtifactSaver } from './artifacts/artifact-saver.ts';
import type { UsedArtifact } from './artifacts/used-artifacts.ts';
import { type BackupWriters, type ClusterBackupContext, saveArtifacts, saveState } from './saving/cluster-backup.ts';
import type { RepositoryTurns } from './restic/repository-turns.ts';
import { onAnyNode, onAnyNodePatiently, ResticUnavailable } from './restic/any-node.ts';
import { openRepository } from './restic/opening.ts';
import { readPassword, repositoryOf } from './restic/repository.ts';
import { type LockContext, UPKEEP_ID, unlessLocked } from './restic/repository-locks.ts';
import { Restic, ResticFailure } from './restic/restic.ts';
import { SnapshotWriter } from './restic/snapshot-writer.ts';
import { type Tidying, tidyRepository } from './restic/tidying.ts';

const STATE_RUNS_MAX = 10;
const ERROR_LENGTH_MAX = 2_000;
const PRUNE_PERIOD_MS = 7 * 24 * 3_600_000;
const SLEEP_MS_MAX = 60_000;
/** How soon tidying that was put off goes on. After a failure or another program's lock, the wait grows from this. */
const TIDY_RETRY_MS = 20_000;
const TIDY_RETRY_MS_MAX = 10 * 60_000;
const PRUNE_RETRY_MS = 10 * 60_000;
/** A stalled storage must not hold up the backups that wait for a prune, or the next backup of the state. */
const PRUNE_DEADLINE_MS = 5 * 3_600_000;
const STATE_DEADLINE_MS = 2 * 3_600_000;
/** The part of STATE_DEADLINE_MS that artifacts may take. The rest is left for the cluster's state. */
const ARTIFACTS_DEADLINE_MS = 3_600_000;
const STATE_ID = 'state';
const BARRIER_DEADLINE_MS = 10_000;

type StateResult = Omit<StateBackupRun, 'endedAtMs'>;

/**
 * Runs on the leader. Backs up the cluster's state on its schedule, tidies the repository after backups that could not,
 * and prunes it once a week.
 */
export class RepositoryUpkeep extends KeyedJobs<ClusterBackupContext & LockContext> {
  readonly name = 'backup-repository';
  private readonly notBeforeMs = { tidy: 0, prune: 0 };
  private readonly writing = new Permits(1);
  private tidyFailureCount = 0;
  /** The node whose backup of the state is not tagged yet. */
  private untidyNodeId: string | undefined;

  constructor(context: ClusterBackupContext, turns: RepositoryTurns) {
    super({ ...context, turns });
  }

  /**
   * Saves only the artifacts, for a backup whose state goes to a file. Rejects with OperationFailure if the repository
   * cannot be used.
   */
  backUpArtifacts(
    artifacts: readonly UsedArtifact[],
    within: AbortSignal,
  ): Promise<readonly BackUpArtifactsResponse[]> {
    const { store, pool } = this.dependencies;
    const { id } = mustExist(store.view.cluster(), 'the cluster');
    const signal = AbortSignal.any([within, timeoutSignal(STATE_DEADLINE_MS)]);
    const deadline = timeoutSignal(ARTIFACTS_DEADLINE_MS);
    return onAnyNode(pool.engines(), async (engine) => {
      const results = await this.write(engine, { signal, deadline }, (writers) =>
        saveArtifacts(id, writers, artifacts),
      );
      this.untidyNodeId = engine.nodeId;
      this.mark(CLUSTER_KEY);
      return results;
    });
  }

  protected override follow({ kind, object }: ChangeEvent): void {
    if (kind === 'cluster' || (kind === 'pin' && isUntidy(object))) this.mark(CLUSTER_KEY);
  }

  protected async runJob(_key: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, clock } = this.dependencies;
    await this.maybeTidy(signal);
    await this.maybePrune(signal);
    const untilMs = (await this.reconcileState(signal)) ?? Number.POSITIVE_INFINITY;
    if (store.view.cluster()?.backups === undefined) return undefined;
    const isUntidyLeft = this.untidyNodeId !== undefined || store.view.list('pin').some(isUntidy);
    return Math.max(0, Math.min(untilMs - clock.wallTimeMs(), isUntidyLeft ? TIDY_RETRY_MS : SLEEP_MS_MAX));
  }

  /** Returns when the next backup is due. A run is recorded at its end, so that the next leader repeats a lost one. */
  private async reconcileState(signal: AbortSignal): Promise<number | undefined> {
    const { store, clock, logger } = this.dependencies;
    const cluster = store.view.cluster();
    const state = cluster?.backups?.state;
    if (state === undefined) return undefined;
    const step = computeScheduleStep(state.schedule, state.status, clock.wallTimeMs());
    if (step.kind === 'wait') return step.untilMs;
    let result: StateResult | undefined = step.kind === 'miss' ? { snapshotId: '', error: step.error } : undefined;
    if (step.kind === 'run') {
      result = await this.backUpState(state, AbortSignal.any([signal, timeoutSignal(STATE_DEADLINE_MS)])).catch(
        (error: unknown) => ({ snapshotId: '', error: messageOf(error).slice(0, ERROR_LENGTH_MAX) }),
      );
    }
    signal.throwIfAborted();
    if (result !== undefined) logger[result.error || result.unsaved ? 'warn' : 'info']('state-backup-ended', result);
    const endedAtMs = clock.wallTimeMs();
    const [status, run] = [{ ...step.status, handledUntilMs: endedAtMs }, result && { ...result, endedAtMs }];
    const origin = run?.error === '' && { repositorySinceMs: repositorySinceMs(cluster) };
    await this.update(signal, (now) => ({
      ...now,
      ...(now.state && { state: { ...withRun(now.state, status, run), ...origin } }),
    }));
    return undefined;
  }

  private async backUpState({ passphraseSecretId }: StateBackups, signal: AbortSignal): Promise<StateResult> {
    const passphrase = readPassword(this.dependencies.store.view, passphraseSecretId);
    const deadline = timeoutSignal(ARTIFACTS_DEADLINE_MS);
    const saveOn = async (engine: NodeEngine): Promise<StateResult> => {
      const { snapshotId, unsaved } = await this.write(engine, { signal, deadline }, (writers) =>
        saveState(this.dependencies, writers, passphrase),
      );
      const { isComplete, snapshots } = await this.tidy(engine, [], signal);
      this.untidyNodeId = isComplete ? undefined : engine.nodeId;
      return {
        snapshotId: snapshots.find(({ formerId }) => formerId?.startsWith(snapshotId))?.id ?? snapshotId,
        error: '',
        ...(unsaved !== '' && { unsaved: unsaved.slice(0, ERROR_LENGTH_MAX) }),
      };
    };
    return onAnyNodePatiently(this.dependencies, saveOn, signal);
  }

  /** Runs one backup of the cluster at a time, during which nothing is forgotten. `deadline` is for its artifacts. */
  private write<T>(
    engine: NodeEngine,
    { signal, deadline }: Record<'signal' | 'deadline', AbortSignal>,
    work: (writers: BackupWriters) => Promise<T>,
  ): Promise<T> {
    const context = this.dependencies;
    const open = async (): Promise<T> => {
      const restic = this.resticOn(engine, signal, STATE_ID);
      const snapshots = (await openRepository(context.store.view, restic)) ?? [];
      const limited = this.resticOn(engine, AbortSignal.any([signal, deadline]), STATE_ID);
      return work({
        writer: new SnapshotWriter(context, restic, snapshots),
        saver: new ArtifactSaver(context, limited, snapshots),
      });
    };
    return this.writing.hold(signal, () => context.turns.share(signal, open));
  }

  private async maybeTidy(signal: AbortSignal): Promise<void> {
    const { store, pool, clock, logger } = this.dependencies;
    if (clock.monotonicMs() < this.notBeforeMs.tidy || store.view.cluster()?.backups === undefined) return;
    const byNode = Map.groupBy(store.view.list('pin').filter(isUntidy), (pin) => pin.backup?.nodeId);
    for (const nodeId of new Set([...byNode.keys(), ...(this.untidyNodeId === undefined ? [] : [this.untidyNodeId])])) {
      const pins = byNode.get(nodeId) ?? [];
      const isOwn = repositoryDirectoryOf(store.view.cluster()?.backups?.repository ?? '') !== undefined;
      const engine = pool.engines().find((one) => one.nodeId === nodeId) ?? (isOwn ? undefined : pool.engines()[0]);
      const due = pins.filter(({ backup }) => backup?.retentionDue === true).map(({ id }) => id);
      const tidying = engine && (await this.tidy(engine, due, signal));
      if (tidying?.isPutOff === true) continue;
      if (tidying?.isComplete !== true) {
        this.tidyFailureCount += 1;
        this.notBeforeMs.tidy =
          clock.monotonicMs() + backOffMs(this.tidyFailureCount, TIDY_RETRY_MS, TIDY_RETRY_MS_MAX);
        continue;
      }
      this.tidyFailureCount = 0;
      if (nodeId === this.untidyNodeId) this.untidyNodeId = undefined;
      const tidied = pins.map(({ backup: { untidy: _, retentionDue: __, ...backup } = {}, ...pin }) => ({
        ...pin,
        backup,
      }));
      await proposeChanges(
        store,
        tidied.map((pin) => writeOf('pin', pin)),
        logger,
      );
    }
  }

  /** The backups count either way, so a failure is only logged. */
  private async tidy(engine: NodeEngine, due: readonly string[], signal: AbortSignal): Promise<Tidying> {
    try {
      return await tidyRepository(this.dependencies, this.resticOn(engine, signal), due);
    } catch (error) {
      signal.throwIfAborted();
      this.dependencies.logger.warn('backup-repository-not-tidied', { error });
      return { isComplete: false, isPutOff: false, snapshots: [] };
    }
  }

  /** Waits for a moment without backups, restores and other programs' locks. */
  private async maybePrune(signal: AbortSignal): Promise<void> {
    const { store, clock, logger, turns } = this.dependencies;
    const dueAtMs = (store.view.cluster()?.backups?.prunedAtMs ?? Number.POSITIVE_INFINITY) + PRUNE_PERIOD_MS;
    if (dueAtMs > clock.wallTimeMs() || clock.monotonicMs() < this.notBeforeMs.prune) return;
    const pruneError = await turns.tryAlone(signal, async () => {
      this.notBeforeMs.prune = clock.monotonicMs() + PRUNE_RETRY_MS;
      const pruning = this.prune(AbortSignal.any([signal, timeoutSignal(PRUNE_DEADLINE_MS)]));
      return pruning.then((isDone) => (isDone ? '' : undefined), messageOf);
    });
    signal.throwIfAborted();
    if (pruneError === undefined) return;
    logger[pruneError === '' ? 'info' : 'warn']('backup-repository-pruned', { error: pruneError });
    await this.update(signal, (now) => ({ ...now, prunedAtMs: clock.wallTimeMs(), pruneError }));
  }

  /** Runs "restic prune". False if the repository was locked. */
  private async prune(signal: AbortSignal): Promise<boolean> {
    const { pool, store } = this.dependencies;
    const pruneOn = (engine: NodeEngine): Promise<boolean> => {
      const restic = this.resticOn(engine, signal);
      const call = { purpose: 'delete unused data', command: ['restic', 'prune', '--quiet'] };
      return unlessLocked(this.dependencies, restic, () => restic.run(call), 'prune');
    };
    if (!repositoryOf(store.view).isDirectory) return onAnyNode(pool.engines(), pruneOn);
    let isDone = true;
    for (const engine of pool.engines()) {
      const isPruned = await onAnyNode([engine], pruneOn).catch((error: unknown) => {
        const hasNone =
          error instanceof ResticUnavailable || (error instanceof ResticFailure && error.mayLackRepository);
        if (!hasNone) throw error;
        return true;
      });
      isDone &&= isPruned;
    }
    return isDone;
  }

  private resticOn(engine: NodeEngine, signal: AbortSignal, operationId = UPKEEP_ID): Restic {
    const { store } = this.dependencies;
    const confirm = async (): Promise<void> => {
      await store.readBarrier({ deadlineMs: BARRIER_DEADLINE_MS });
      if (!store.leadership().isReadyLeader) throw new Interruption('the leader changed');
    };
    return new Restic(engine, repositoryOf(store.view), operationId, { signal, confirm });
  }

  private update(signal: AbortSignal, change: (settings: BackupSettings) => BackupSettings): Promise<void> {
    return proposeUntilApplied(this.dependencies, signal, () => {
      const cluster = this.dependencies.store.view.cluster();
      return cluster?.backups && updateOf('cluster', { ...cluster, backups: change(cluster.backups) });
    });
  }
}

function isUntidy({ backup }: VolumePin): boolean {
  return backup?.untidy === true;
}

function withRun(state: StateBackups, status: BackupScheduleStatus, run: StateBackupRun | undefined): StateBackups {
  if (run === undefined) return { ...state, status };
  const runs = [run, ...state.runs].slice(0, STATE_RUNS_MAX);
  if (run.error !== '') return { ...state, status, runs };
  const { succeededIn: _, ...rest } = state;
  return { ...rest, status, runs, succeededAtMs: run.endedAtMs };
}
