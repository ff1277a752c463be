import type { VolumeOperation, VolumePin } from '@skep/contracts';
import {
  AccessGuard,
  OperationGroup,
  OperationRun,
  OperationRunner,
  ReleaseJudge,
  RevisionReleases,
  SnapshotWriter,
  StackDraft,
} from '@skep/manager/leadership';
import { copyRecordsOf, isTerminal, withCopyRecords } from '@skep/objects';
import { ServiceContext } from '@skep/orchestration';
import { VolumeNeeds } from '@skep/scheduling';
import { SimEngine } from '@skep/testing/simulation';
import { TaskExecutor, TaskRunner } from '@skep/worker/agent';
import { type Mutation, replaceMethod } from '../mutation-tools.ts';

/** The private members of a task's runner that mutations replace. */
interface Runner {
  perform(step: string, container: unknown, signals: unknown): Promise<unknown>;
}

/** The private members of a node's executor that mutations replace. */
interface Executor {
  hasSwept: boolean;
  sweep(signal: AbortSignal): Promise<void>;
  takeDirectives(directives: object): void;
  stoppingTasks(): readonly unknown[] | undefined;
}

/** The private members of the runner of a stack's operations that mutations replace. */
interface StackRunner {
  awaitClient(draft: StackDraft): void;
  decide(draft: StackDraft, watchedMs: number): void;
  endBackup(draft: StackDraft, backup: VolumeOperation | undefined): void;
}

const stackRunnerClass = OperationRunner.prototype as unknown as StackRunner;
const runnerClass = TaskRunner.prototype as unknown as Runner;
const executorClass = TaskExecutor.prototype as unknown as Executor;

/** Changes the pins that a step of an operation stores, if that step stores the parameter `key`. */
function spoilPins(key: string, spoil: (pin: VolumePin, value: string, before: VolumePin) => VolumePin): () => void {
  return replaceMethod(OperationRun.prototype, 'pinsWith', (save) => {
    return function spoiled(this: OperationRun, update, change = (pin) => pin) {
      const value = update.parameters?.[key];
      return save.call(this, update, (pin) => (value === undefined ? change(pin) : spoil(change(pin), value, pin)));
    };
  });
}

/** Deliberate bugs of a worker or a leader. Each must be found by its checker. */
export const PLANE_MUTATIONS: readonly Mutation[] = [
  {
    name: 'says that a task has stopped before it has',
    foundBy: { checker: 'containers', seed: 2 },
    scenario: 'services',
    install: () =>
      replaceMethod(runnerClass, 'perform', (perform) => {
        return async function spoiled(this: Runner, step, container, signals) {
          if (step === 'stop') return { kind: 'stopped', container: undefined };
          return await perform.call(this, step, container, signals);
        };
      }),
  },
  {
    name: 'leaves what an earlier life of it has started',
    foundBy: { checker: 'liveness', seed: 11, text: /a container of task/ },
    scenario: 'services',
    install: () =>
      replaceMethod(executorClass, 'sweep', () => {
        return function spoiled(this: Executor, signal) {
          // Otherwise tasks would wait for the first sweep forever, which is another bug.
          this.hasSwept = true;
          return new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
        };
      }),
  },
  {
    name: 'creates a vanished volume again',
    foundBy: { checker: 'volumes', seed: 14, text: /without \d+ rows/ },
    scenario: 'services',
    install: () =>
      replaceMethod(executorClass, 'takeDirectives', (take) => {
        return function spoiled(this: Executor, directives) {
          take.call(this, { ...directives, knownVolumes: undefined });
        };
      }),
  },
  {
    name: 'lets a task start beside the previous writer of its volume',
    foundBy: { checker: 'volumes', seed: 23, text: /both write/ },
    scenario: 'services',
    install: () => {
      const restoreWorker = replaceMethod(executorClass, 'stoppingTasks', () => () => []);
      const restoreLeader = replaceMethod(VolumeNeeds.prototype, 'stillWrittenOn', () => () => undefined);
      // No bug, but it makes this one less rare: programs use up their grace period.
      const restoreEngine = replaceMethod(SimEngine.prototype, 'drawStopMs', () => (graceMs: number) => graceMs);
      return () => {
        restoreEngine();
        restoreWorker();
        restoreLeader();
      };
    },
  },
  {
    name: 'stops the tasks of a node as soon as it is down',
    foundBy: { checker: 'stalls', seed: 1 },
    scenario: 'stalls',
    install: () => replaceMethod(ServiceContext.prototype, 'mayBeStranded', () => () => false),
  },
  {
    name: 'places a task without regard to its volume',
    foundBy: { checker: 'volumes', seed: 2, text: /without \d+ rows/ },
    scenario: 'services',
    install: () => replaceMethod(VolumeNeeds, 'for', () => () => undefined),
  },
  {
    name: 'gives up a restore in the middle of its swap',
    foundBy: { checker: 'volumes', seed: 6, text: /the restore of \S+ has failed/ },
    scenario: 'stacks',
    install: () => {
      // Only `maybeBeginReversal` asks for both phases. It would take the swap back.
      const restoreGroup = replaceMethod(OperationGroup.prototype, 'isIn', (isIn) => {
        return function spoiled(this: OperationGroup, ...phases) {
          return !(phases.includes('installing') && phases.includes('reverting')) && isIn.call(this, ...phases);
        };
      });
      const restoreRun = replaceMethod(OperationRun.prototype, 'findAbsentNode', (find) => {
        return function spoiled(this: OperationRun) {
          const nodeId = find.call(this);
          // Waiting two minutes for the node first would only make it rarer.
          if (nodeId !== undefined && this.operation.phase === 'installing')
            this.fail(new Error('Its node was unreachable.'));
          return nodeId;
        };
      });
      return () => {
        restoreRun();
        restoreGroup();
      };
    },
  },
  {
    name: 'takes a restore back without looking for new writes',
    foundBy: { checker: 'volumes', seed: 1, text: /a failed restore of volume \S+ drops the rows/ },
    scenario: 'restores',
    install: () =>
      replaceMethod(OperationRun.prototype, 'runHelper', (run) => {
        return async function spoiled(this: OperationRun, nodeId, spec, options) {
          const result = await run.call(this, nodeId, spec, options);
          return spec.role === 'find-changes' && this.operation.kind === 'restore' ? { ...result, stdout: '' } : result;
        };
      }),
  },
  {
    name: 'keeps no record of the restore of an empty volume',
    foundBy: { checker: 'volume-operations', seed: 32, text: /an undo covers/ },
    scenario: 'restores',
    install: () =>
      spoilPins('empty', ({ lastRestore, ...pin }, value, before) => {
        if (lastRestore === undefined) return pin;
        const volumes = lastRestore.volumes.filter((name) => !value.split(' ').includes(name));
        if (volumes.includes(pin.id)) return { ...pin, lastRestore: { ...lastRestore, volumes } };
        const records = copyRecordsOf(pin).filter(({ replacedBy }) => replacedBy !== lastRestore.operationId);
        return { ...withCopyRecords(pin, records), ...(before.lastRestore && { lastRestore: before.lastRestore }) };
      }),
  },
  {
    name: 'forgets a rejection when another backup passes',
    foundBy: { checker: 'volume-operations', seed: 7, text: /installs a backup that was rejected/ },
    scenario: 'restores',
    install: () => {
      const restorePins = spoilPins('verified', (pin) => ({ ...pin, backup: { ...pin.backup, verification: {} } }));
      const restoreWriter = replaceMethod(SnapshotWriter.prototype, 'recordVerdict', (record) => {
        return async function spoiled(this: SnapshotWriter, clusterId, kind, snapshots) {
          if (kind === 'proof') await record.call(this, clusterId, kind, snapshots);
        };
      });
      return () => {
        restoreWriter();
        restorePins();
      };
    },
  },
  {
    name: "restores a stack's data without its revision",
    foundBy: { checker: 'stack-restores', seed: 2, text: /runs \S+ while volume \S+ has the restored data/ },
    scenario: 'applications',
    install: () =>
      replaceMethod(RevisionReleases.prototype, 'restore', (restore) => {
        return function spoiled(this: RevisionReleases, operation, { number: _, ...release }, signal) {
          return restore.call(this, operation, release, signal);
        };
      }),
  },
  {
    name: "swaps only the first of a stack's volumes",
    foundBy: { checker: 'stack-restores', seed: 3, text: /has the former data/ },
    scenario: 'applications',
    install: () =>
      replaceMethod(OperationRun.prototype, 'runHelper', (run) => {
        return function spoiled(this: OperationRun, nodeId, spec, options) {
          const isSkipped = spec.role === 'install' && this.operation.stack && !this.operation.id.endsWith('p0');
          return run.call(this, nodeId, isSkipped ? { ...spec, role: 'nothing' } : spec, options);
        };
      }),
  },
  {
    name: "keeps the first copy of one of a stack's volumes",
    foundBy: { checker: 'stack-backups', seed: 1, text: /has row \d+ of/ },
    scenario: 'applications',
    install: () =>
      replaceMethod(SnapshotWriter.prototype, 'saveVolume', (save) => {
        return async function spoiled(this: SnapshotWriter, volume, pass, options) {
          if (pass.kind === 'final' && volume.endsWith('_uploads')) return pass.first;
          return await save.call(this, volume, pass, options);
        };
      }),
  },
  {
    name: 'takes a global service without tasks for converged',
    foundBy: { checker: 'releases', seed: 2, text: /has succeeded, although/ },
    scenario: 'stacks',
    install: () =>
      replaceMethod(ReleaseJudge.prototype, 'judge', (judge) => {
        return function spoiled(this: ReleaseJudge, timeoutMs) {
          const { view, services } = this.history;
          const verdict = judge.call(this, timeoutMs);
          const blamed = services.filter(({ spec }) => verdict.error.includes(`${spec.annotations.name} `));
          if (verdict.verdict !== 'failed' || blamed.some(({ spec }) => spec.mode.kind !== 'global')) return verdict;
          const isSpent = blamed.every(({ id }) =>
            view.tasksOfService(id).every(({ status }) => isTerminal(status.state)),
          );
          return { verdict: isSpent ? 'succeeded' : 'progressing', error: '' };
        };
      }),
  },
  {
    name: 'takes a superseded deploy for a failed one',
    foundBy: { checker: 'releases', seed: 4, text: /the rollback of \S+ undoes/ },
    scenario: 'stacks',
    install: () =>
      replaceMethod(ReleaseJudge.prototype, 'conclude', (conclude) => {
        return function spoiled(this: ReleaseJudge, verdict) {
          conclude.call(this, verdict.verdict === 'superseded' ? { ...verdict, verdict: 'failed' } : verdict);
        };
      }),
  },
  {
    name: 'lets a deploy begin while another operation writes',
    foundBy: { checker: 'releases', seed: 6, text: /is still being (written|restored)/ },
    scenario: 'operations',
    install: () =>
      replaceMethod(StackDraft.prototype, 'holderFor', (holderFor) => {
        return function spoiled(this: StackDraft, kind) {
          return kind === 'deploy' ? undefined : holderFor.call(this, kind);
        };
      }),
  },
  {
    name: 'waits for ever for a client that has died',
    foundBy: { checker: 'liveness', seed: 2, text: /a deploy is preparing/ },
    scenario: 'operations',
    install: () => replaceMethod(stackRunnerClass, 'awaitClient', () => () => undefined),
  },
  {
    name: 'says that a cancelled release has not started',
    foundBy: { checker: 'releases', seed: 1, text: /ends as not-started, although it has changed/ },
    scenario: 'operations',
    install: () =>
      replaceMethod(StackDraft.prototype, 'finish', (finish) => {
        return function spoiled(this: StackDraft, ending) {
          finish.call(this, this.running.isCancelled ? { ...ending, outcome: 'not-started' } : ending);
        };
      }),
  },
  {
    name: 'leaves the routes closed after an operation',
    foundBy: { checker: 'releases', seed: 1, text: /leaves the routes closed/ },
    scenario: 'operations',
    install: () => replaceMethod(StackDraft.prototype, 'openRoutes', () => () => undefined),
  },
  {
    name: 'closes the routes while its backup still waits',
    foundBy: { checker: 'releases', seed: 1, text: /close before its backup/ },
    scenario: 'operations',
    install: () =>
      replaceMethod(stackRunnerClass, 'decide', (decide) => {
        return function spoiled(this: StackRunner, draft, watchedMs) {
          const { phase, onFailure } = draft.operation ?? {};
          const isOpen = draft.view.get('maintenance', draft.stack) === undefined;
          if (phase === 'backing-up' && onFailure === 'restore' && isOpen) draft.closeRoutes();
          else decide.call(this, draft, watchedMs);
        };
      }),
  },
  {
    name: 'closes the routes only after its backup',
    foundBy: { checker: 'releases', seed: 1, text: /without the visitors' rows/ },
    scenario: 'operations',
    install: () => {
      const restoreReleases = replaceMethod(RevisionReleases.prototype, 'mustClose', () => () => false);
      const restoreRunner = replaceMethod(stackRunnerClass, 'endBackup', (endBackup) => {
        return function spoiled(this: StackRunner, draft, backup) {
          const isOpen = draft.view.get('maintenance', draft.stack) === undefined;
          if (backup?.state === 'succeeded' && draft.running.onFailure === 'restore' && isOpen) draft.closeRoutes();
          endBackup.call(this, draft, backup);
        };
      });
      return () => {
        restoreRunner();
        restoreReleases();
      };
    },
  },
  {
    name: 'rolls back every upgrade that fails',
    foundBy: { checker: 'releases', seed: 2, text: /the upgrade returns to \S+ alone/ },
    scenario: 'operations',
    install: () =>
      replaceMethod(stackRunnerClass, 'decide', (decide) => {
        return function spoiled(this: StackRunner, draft, watchedMs) {
          const isUndeclared = draft.operation?.kind === 'upgrade' && draft.operation.onFailure === undefined;
          if (isUndeclared) draft.update({ onFailure: 'rollback' });
          decide.call(this, draft, watchedMs);
          if (isUndeclared && draft.operation) draft.update({ onFailure: undefined });
        };
      }),
  },
  {
    name: "writes a user's deploy with its own rights",
    foundBy: { checker: 'releases', seed: 2, text: /the deploy of a limited user/ },
    scenario: 'operations',
    install: () =>
      replaceMethod(AccessGuard.prototype, 'principalOf', (principalOf) => {
        return function spoiled(this: AccessGuard, context) {
          return principalOf.call(
            this,
            'operatesOn' in context ? { ...context, caller: { kind: 'internal' } } : context,
          );
        };
      }),
  },
];
