import type { Task, TaskSpec } from '@skep/contracts';
import { StoreFormatError } from './format-error.ts';
import { specVersionKey } from './task-interner.ts';
import type { ObjectKind, StoredObjects, TaskWithoutSpec } from './types.ts';
import { isWrittenAlike } from './written-alike.ts';

type AnyObject = StoredObjects[ObjectKind];

/** An object as a snapshot has it. */
export type WrittenObject = AnyObject | TaskWithoutSpec;

/**
 * The specs of one snapshot, by service and spec version. A task whose spec is `null` has the spec that was last
 * written for its version. The writer and the reader each pass the same tasks through an instance, in the same order.
 *
 * A version does not determine the spec: an update that replaces no tasks keeps it. Specs are therefore compared,
 * and by content, so that the result does not depend on what a manager happens to share in memory.
 */
export class SpecReferences {
  private readonly specs = new Map<string, TaskSpec>();

  toWritten(kind: ObjectKind, object: AnyObject): WrittenObject {
    if (kind !== 'task') return object;
    const task = object as Task;
    const key = specVersionKey(task);
    const isRepeated = isWrittenAlike(this.specs.get(key), task.spec);
    this.specs.set(key, task.spec);
    return isRepeated ? { ...task, spec: null } : task;
  }

  /** Throws StoreFormatError if the task refers to a spec that has not been read. */
  fromWritten(kind: ObjectKind, object: WrittenObject): AnyObject {
    if (kind !== 'task') return object;
    const task = object as Task | TaskWithoutSpec;
    const key = specVersionKey(task);
    if (task.spec !== null) {
      this.specs.set(key, task.spec);
      return task;
    }
    const spec = this.specs.get(key);
    if (spec !== undefined) return { ...task, spec };
    throw new StoreFormatError('malformed', `The task ${task.id} refers to a spec that is missing from the snapshot.`);
  }
}
