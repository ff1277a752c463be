import type { Task } from '@skep/contracts';
import { isWrittenAlike } from './written-alike.ts';

type Parts = Record<string, unknown>;

/**
 * Shares the repeated fields of tasks in memory. A task usually differs from the previous one of the same service
 * version only in its slot and status. Only values with identical JSON are shared, so the sharing is not observable.
 */
export class TaskInterner {
  /** The task that came last, by service and version of its specification. */
  private readonly models = new Map<string, Task>();

  /** `task` is new or changed, and nobody else holds it yet: it is made to share in place. */
  share(task: Task, before: Task | undefined): void {
    const model = before ?? this.modelOf(task);
    if (model !== undefined) takePartsOf(model, task);
  }

  /** The task whose specification is most likely the same. */
  modelOf(task: Task): Task | undefined {
    return this.models.get(specVersionKey(task));
  }

  /** To be told of every change; either may be absent. */
  replace(before: Task | undefined, after: Task | undefined): void {
    if (after !== undefined && after.specVersion === before?.specVersion && after.serviceId === before.serviceId)
      return;
    if (after !== undefined) this.models.set(specVersionKey(after), after);
    else if (before !== undefined && this.modelOf(before)?.id === before.id) this.models.delete(specVersionKey(before));
  }
}

export function specVersionKey({ serviceId, specVersion }: Pick<Task, 'serviceId' | 'specVersion'>): string {
  return `${serviceId}/${specVersion}`;
}

/** Takes every part of `own` that `model` has as well from there. */
function takePartsOf(model: object, own: object): void {
  const [theirs, parts] = [model as Parts, own as Parts];
  for (const name of Object.keys(parts)) {
    const part = parts[name];
    // Equal strings may still be two in memory; numbers take no more room than a pointer to them would.
    if (typeof part !== 'object' && typeof part !== 'string') continue;
    if (isWrittenAlike(part, theirs[name])) parts[name] = theirs[name];
  }
}
