import { TASK_ID_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { Findings } from '@skep/testing/simulation';
import type { SimWorker } from './sim-worker.ts';

/** What a checker can see of a run, and where it reports. */
export interface PlaneTruth {
  readonly findings: Findings;
  readonly view: () => StoreView;
  readonly machines: () => readonly SimWorker[];
  readonly nowMs: () => number;
  readonly wallTimeMs: () => number;
  readonly mark: (what: string, detail: string) => void;
}

/** A task's container as its engine has it. */
export interface FoundContainer {
  readonly machine: SimWorker;
  readonly id: string;
  readonly taskId: string;
  readonly image: string;
  readonly isRunning: boolean;
  readonly hasStarted: boolean;
}

export function containersIn({ machines }: PlaneTruth): readonly FoundContainer[] {
  return machines().flatMap((machine) =>
    machine.engine.truth.all.map(({ id, labels, image, status }) => ({
      ...{ machine, id, image, taskId: labels[TASK_ID_LABEL] ?? '' },
      ...{ isRunning: status === 'running', hasStarted: status !== 'created' },
    })),
  );
}

export function machineIn({ machines }: Pick<PlaneTruth, 'machines'>, nodeId: string): SimWorker | undefined {
  return machines().find((machine) => machine.nodeId === nodeId);
}
