import { ServiceContext } from '@skep/orchestration';
import { VolumeNeeds } from '@skep/scheduling';
import { SimEngine } from '@skep/testing/simulation';
import { TaskExecutor, TaskRunner } from '@skep/worker/agent';
import { type Mutation, replaceMethod } from '../mutation-tools.ts';

/** What bugs are put into of a task's loop. */
interface Runner {
  perform(step: string, container: unknown, signals: unknown): Promise<unknown>;
}

/** The same of a node's. */
interface Executor {
  sweep(signal: AbortSignal): Promise<void>;
  takeDirectives(directives: object): void;
  stoppingTasks(): readonly unknown[] | undefined;
}

const runnerClass = TaskRunner.prototype as unknown as Runner;
const executorClass = TaskExecutor.prototype as unknown as Executor;

/** Deliberate bugs of a worker or a leader. Each must be found by some checker of the control plane. */
export const PLANE_MUTATIONS: readonly Mutation[] = [
  {
    name: 'says that a task has stopped before it has',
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
    install: () =>
      replaceMethod(executorClass, 'sweep', () => {
        return (signal: AbortSignal) =>
          new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
      }),
  },
  {
    name: 'creates a vanished volume again',
    install: () =>
      replaceMethod(executorClass, 'takeDirectives', (take) => {
        return function spoiled(this: Executor, directives) {
          take.call(this, { ...directives, knownVolumes: undefined });
        };
      }),
  },
  {
    name: 'lets a task start beside the previous writer of its volume',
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
    install: () => replaceMethod(ServiceContext.prototype, 'mayBeStranded', () => () => false),
  },
  {
    name: 'places a task without regard to its volume',
    install: () => replaceMethod(VolumeNeeds, 'for', () => () => undefined),
  },
];
