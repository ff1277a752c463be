import { sealBackup } from '@skep/adapter-manager-state/backup';
import { messageOf, mustExist } from '@skep/base';
import type { BackupScheduleStatus, BackupSettings, StateBackupRun, StateBackups } from '@skep/contracts';
import { computeScheduleStep, snapshotTag } from '@skep/objects';
import type { Runnable } from '@skep/ports';
import type { ControlDependencies } from '../api/base/control-dependencies.ts';
import type { NodeEngine } from '../pool/node-engine.ts';
import { DirtyKeys } from '../reconcile/dirty-keys.ts';
import { proposeChanges } from '../reconcile/propose-changes.ts';
import { PRODUCT_VERSION } from '../version.ts';
import { Interruption } from '../volume-data/operation-errors.ts';
import type { VolumeDataContext } from '../volume-data/volume-data-context.ts';
import type { RepositoryTurns } from './repository-turns.ts';
import { onAnyNode, ResticUnavailable } from './restic/any-node.ts';
import { readPassword, repositoryOf } from './restic/repository.ts';
import { UPKEEP_ID, withLockRetries } from './restic/repository-locks.ts';
import { Restic, ResticFailure } from './restic/restic.ts';
import { SnapshotSeries } from './restic/snapshot-series.ts';
import { stateMessages } from './state-messages.ts';

const STATE_FILE = 'cluster.backup';
const STATE_RUNS_MAX = 10;
const ERROR_LENGTH_MAX = 2_000;
const PRUNE_PERIOD_MS = 7 * 24 * 3_600_000;
const SLEEP_MS_MAX = 60_000;
const WRITE_ATTEMPTS_MAX = 20;
const BARRIER_DEADLINE_MS = 10_000;

export type UpkeepContext = VolumeDataContext & Pick<ControlDependencies['raft'], 'captureState'>;

/** Runs on the leader. Backs up the cluster's state on its schedule, and prunes the repository once a week. */
export class RepositoryUpkeep implements Runnable {
  readonly name = 'backup-repository';
  private readonly context: UpkeepContext;
  private readonly turns: RepositoryTurns;

  constructor(context: UpkeepContext, turns: RepositoryTurns) {
    this.context = context;
    this.turns = turns;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.context;
    const dirty = new DirtyKeys();
    const unsubscribe = store.subscribe(({ events }) => {
      if (events.some(({ kind }) => kind === 'cluster')) dirty.mark('cluster');
    });
    try {
      while (!signal.aborted) {
        dirty.take();
        await this.maybePrune(signal);
        const untilMs = (await this.reconcileState(signal)) ?? Number.POSITIVE_INFINITY;
        const durationMs = Math.max(0, Math.min(untilMs - clock.wallTimeMs(), SLEEP_MS_MAX));
        await dirty.wait(store.view.cluster()?.backups && { clock, durationMs }, signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      unsubscribe();
    }
  }

  /** Returns when the next backup is due. A run is recorded at its end, so that the next leader repeats a lost one. */
  private async reconcileState(signal: AbortSignal): Promise<number | undefined> {
    const { store, clock, logger } = this.context;
    const state = store.view.cluster()?.backups?.state;
    if (state === undefined) return undefined;
    const step = computeScheduleStep(state.schedule, state.status, clock.wallTimeMs());
    if (step.kind === 'wait') return step.untilMs;
    let result = step.kind === 'miss' ? { snapshotId: '', error: step.error } : undefined;
    if (step.kind === 'run') {
      result = await this.turns.writing
        .hold(signal, () => this.backUpState(state, signal))
        .then(
          (snapshotId) => ({ snapshotId, error: '' }),
          (error: unknown) => ({ snapshotId: '', error: messageOf(error).slice(0, ERROR_LENGTH_MAX) }),
        );
    }
    signal.throwIfAborted();
    if (result !== undefined) logger[result.error === '' ? 'info' : 'warn']('state-backup-ended', result);
    const endedAtMs = clock.wallTimeMs();
    const [status, run] = [{ ...step.status, handledUntilMs: endedAtMs }, result && { ...result, endedAtMs }];
    await this.update((now) => ({ ...now, ...(now.state && { state: withRun(now.state, status, run) }) }));
    return undefined;
  }

  private backUpState({ passphraseSecretId, retention }: StateBackups, signal: AbortSignal): Promise<string> {
    const { store, clock, pool, logger } = this.context;
    const cluster = mustExist(store.view.cluster(), 'the cluster');
    const passphrase = readPassword(store.view, passphraseSecretId);
    const nodeId = store.members().find(({ raftId }) => raftId === store.leadership().leaderRaftId)?.nodeId ?? '';
    const produce = (): AsyncIterable<Uint8Array> => {
      const origin = { takenAtMs: clock.wallTimeMs(), nodeId, version: PRODUCT_VERSION, stale: false };
      return sealBackup(stateMessages(cluster, this.context.captureState(), origin), passphrase);
    };
    const tags = ['state', snapshotTag('cluster', cluster.id)];
    return onAnyNode(pool.engines(), async (engine) => {
      const restic = this.resticOn(engine, signal);
      const series = new SnapshotSeries(this.context, restic, tags);
      const untidy = await series.forgetUnfinished((await restic.open(tags)) ?? []);
      const snapshotId = await series.commit(await series.saveStream(STATE_FILE, produce, { tags }));
      const error = (await series.retain(retention)) ?? untidy;
      if (error !== undefined) logger.warn('state-backups-not-removed', { error });
      return snapshotId;
    });
  }

  /** Waits for a moment without backups and restores. */
  private async maybePrune(signal: AbortSignal): Promise<void> {
    const { store, clock, logger } = this.context;
    const isDue = (): boolean =>
      (store.view.cluster()?.backups?.prunedAtMs ?? Number.POSITIVE_INFINITY) + PRUNE_PERIOD_MS <= clock.wallTimeMs() &&
      !store.view.list('pin').some(({ operation }) => operation?.kind === 'restore');
    if (!isDue()) return;
    const { writing, pruning } = this.turns;
    const pruneError = await writing.hold(signal, () =>
      pruning.hold(signal, async () => (isDue() ? this.prune(signal).then(() => '', messageOf) : undefined)),
    );
    signal.throwIfAborted();
    if (pruneError === undefined) return;
    logger[pruneError === '' ? 'info' : 'warn']('backup-repository-pruned', { error: pruneError });
    await this.update((now) => ({ ...now, prunedAtMs: clock.wallTimeMs(), pruneError }));
  }

  private async prune(signal: AbortSignal): Promise<void> {
    const { pool, store } = this.context;
    const pruneOn = (engine: NodeEngine): Promise<unknown> => {
      const restic = this.resticOn(engine, signal);
      const call = { purpose: 'delete unused data', command: ['restic', 'prune', '--quiet'] };
      return withLockRetries(this.context, restic, () => restic.run(call), { trustsHostnames: false });
    };
    if (!repositoryOf(store.view).isDirectory) return void (await onAnyNode(pool.engines(), pruneOn));
    for (const engine of pool.engines()) {
      await onAnyNode([engine], pruneOn).catch((error: unknown) => {
        const hasNone =
          error instanceof ResticUnavailable || (error instanceof ResticFailure && error.mayLackRepository);
        if (!hasNone) throw error;
      });
    }
  }

  private resticOn(engine: NodeEngine, signal: AbortSignal): Restic {
    const { store } = this.context;
    const confirm = async (): Promise<void> => {
      await store.readBarrier({ deadlineMs: BARRIER_DEADLINE_MS });
      if (!store.leadership().isReadyLeader) throw new Interruption('the leader changed');
    };
    return new Restic(engine, repositoryOf(store.view), UPKEEP_ID, { signal, confirm });
  }

  private async update(change: (settings: BackupSettings) => BackupSettings): Promise<void> {
    const { store, logger } = this.context;
    for (let attempt = 0; attempt < WRITE_ATTEMPTS_MAX; attempt += 1) {
      const cluster = store.view.cluster();
      if (cluster?.backups === undefined) return;
      const object = { ...cluster, backups: change(cluster.backups) };
      const preconditions = [{ kind: 'cluster', id: cluster.id, versionIndex: cluster.meta.versionIndex } as const];
      const actions = [{ action: 'update', kind: 'cluster', object } as const];
      if (await proposeChanges(store, [{ preconditions, actions }], logger)) return;
    }
  }
}

function withRun(state: StateBackups, status: BackupScheduleStatus, run: StateBackupRun | undefined): StateBackups {
  if (run === undefined) return { ...state, status };
  const runs = [run, ...state.runs].slice(0, STATE_RUNS_MAX);
  return { ...state, status, runs, ...(run.error === '' && { succeededAtMs: run.endedAtMs }) };
}
