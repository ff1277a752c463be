import type { Service, StackRevision } from '@skep/contracts';
import { stackOf } from '@skep/deploy';
import { TASK_ID_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { Findings } from '@skep/testing/simulation';
import type { SimWorker } from './sim-worker.ts';

/** A machine that has been in touch for so long has reported what it knows, and stopped what it was told to. */
export const QUIET_MS = 20_000;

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

/** What a node's engine has in a volume. */
export function textIn(truth: PlaneTruth, nodeId: string, name: string): string | undefined {
  return machineIn(truth, nodeId)?.engineApi.disk.volumes.get(name);
}

export function servicesIn({ view }: PlaneTruth, stack: string): readonly Service[] {
  return view()
    .list('service')
    .filter((service) => stackOf(service) === stack);
}

export function newestIn({ view }: PlaneTruth, stack: string): StackRevision | undefined {
  const revisions = view()
    .list('revision')
    .filter((revision) => revision.stack === stack);
  return revisions.toSorted((a, b) => b.number - a.number)[0];
}

/** The images of all services. */
export function imagesIn({ view }: PlaneTruth): readonly string[] {
  return view()
    .list('service')
    .map(({ spec }) => spec.task.container.image);
}
