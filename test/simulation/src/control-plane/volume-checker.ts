import type { Task, VolumeOptions } from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { Findings, SimEngine } from '@skep/testing/simulation';

/** The engine's own record of a volume. One that is created again under the same name is another object. */
type Copy = VolumeOptions;

/** The volume of a task, worked out without the product's code. Simulated services have at most one. */
export function volumeOf({ spec, slot }: Task): string | undefined {
  return spec.container.mounts[0]?.source.replace('{{.Task.Slot}}', String(slot));
}

/** Knows which copy of each volume has its data, and judges every container that starts with the volume. */
export class VolumeChecker {
  private readonly findings: Findings;
  private readonly view: () => StoreView;
  private readonly mark: (what: string, detail: string) => void;
  private readonly data = new Map<string, Copy>();
  /** Tasks that had a node when a user gave up their volume's data. That node may not have heard. */
  private readonly givenUp = new Set<string>();

  constructor(findings: Findings, view: () => StoreView, mark: (what: string, detail: string) => void) {
    this.findings = findings;
    this.view = view;
    this.mark = mark;
  }

  started({ truth }: SimEngine, nodeId: string, containerId: string, taskId: string): void {
    const name = truth.creationOf(containerId)?.spec.mounts[0]?.source;
    const copy = truth.volumes.get(name ?? '');
    if (name === undefined || copy === undefined) return;
    const writers = truth.all.filter(
      ({ id, status }) => status === 'running' && truth.creationOf(id)?.spec.mounts[0]?.source === name,
    );
    if (writers.length > 1) {
      const tasks = writers.map(({ labels }) => labels[TASK_ID_LABEL]).join(' and ');
      this.findings.report('control-plane', `tasks ${tasks} both write to volume ${name} on ${nodeId}`);
    }
    if (this.givenUp.has(taskId)) return;
    const current = this.data.get(name);
    if (current === undefined) this.data.set(name, copy);
    else if (current === copy) this.mark('volume-reused', name);
    else this.findings.report('control-plane', `task ${taskId} starts on ${nodeId} without the data of volume ${name}`);
  }

  /** A user has chosen to start empty. */
  released(name: string): void {
    this.data.delete(name);
    for (const task of this.view().list('task'))
      if (task.nodeId !== '' && volumeOf(task) === name) this.givenUp.add(task.id);
  }

  /** The data has been copied, and the original is stale from now on. */
  moved(name: string, copy: Copy): void {
    this.data.set(name, copy);
  }
}
