import { assert } from '@skep/base';
import type { Task } from '@skep/contracts';
import { sharedBytesOf } from './task-bytes.ts';
import { describeOversize, findOversize, OBJECT_BYTES_MAX } from './transaction-codec.ts';
import type { Change, StoreView, Transaction } from './types.ts';

/** Objects whose size is remembered: those that are changed again and again are few. */
const OBJECTS_MAX = 10_000;
/** Of a unit of UTF-16 in UTF-8. */
const UNIT_BYTES_MAX = 3;
/** Of one that JSON has to escape, as in `\u001b`. */
const ESCAPED_BYTES_MAX = 6;
/** Of the longest number that JSON writes, with the punctuation around any value. */
const VALUE_BYTES_MAX = 32;

/**
 * Keeps objects that are changed in parts within their limit, without measuring them each time: what an object took at
 * most, and the change's own size, is what it takes at most after it. For whoever proposes, to be told what came of it.
 */
export class ObjectSizes {
  private readonly view: StoreView;
  /** By kind and id: what the object takes at most in one of its versions. */
  private readonly known = new Map<string, { readonly versionIndex: number; readonly bytesMax: number }>();

  constructor(view: StoreView) {
    this.view = view;
  }

  /**
   * What of a change is over its limit, as a sentence; undefined when nothing is. To be asked before proposing: once in
   * the log, a transaction is applied whatever its size. `encoded` is the text of the transaction that it became.
   */
  findOversize(change: Change, transaction: Transaction, encoded: string): string | undefined {
    for (const [at, patch] of transaction.actions.entries()) {
      if (patch.action !== 'patch' && patch.action !== 'instantiate') continue;
      const update = change.actions[at];
      assert(update !== undefined && update.action !== 'remove', 'a shortened action must stand for a whole object');
      if (update.kind === 'task' && this.taskBytesMax(update.object) <= OBJECT_BYTES_MAX) continue;
      if (patch.action === 'instantiate') {
        const oversize = describeOversize(update);
        if (oversize !== undefined) return oversize;
        continue;
      }
      const { versionIndex } = patch;
      const key = `${patch.kind}/${patch.id}`;
      const before = this.known.get(key);
      const isKnown = before?.versionIndex === versionIndex;
      if (isKnown && before.bytesMax + encoded.length * UNIT_BYTES_MAX <= OBJECT_BYTES_MAX) continue;
      const oversize = describeOversize(update);
      if (oversize !== undefined) return oversize;
      if (this.known.size >= OBJECTS_MAX) this.known.clear();
      const length = JSON.stringify(this.view.get(patch.kind, patch.id))?.length ?? 0;
      this.known.set(key, { versionIndex, bytesMax: length * UNIT_BYTES_MAX });
    }
    return findOversize(change, encoded);
  }

  /** The transaction was applied, and is the objects' version `versionIndex` now. */
  noteApplied(transaction: Transaction, encoded: string, versionIndex: number): void {
    for (const patch of transaction.actions) {
      if (patch.action !== 'patch' || patch.kind === 'task') continue;
      const key = `${patch.kind}/${patch.id}`;
      const before = this.known.get(key);
      if (before?.versionIndex !== patch.versionIndex) continue;
      this.known.set(key, { versionIndex, bytesMax: before.bytesMax + encoded.length * UNIT_BYTES_MAX });
    }
  }

  /** Tasks are too many to be remembered; but most of each is the spec, which those of a service hold in common. */
  private taskBytesMax(task: Task): number {
    return sharedBytesOf(task.spec) + bytesMaxOf(task, task.spec);
  }
}

/** What a value takes at most as JSON, without the part `leftOut`; found without writing it. */
function bytesMaxOf(value: unknown, leftOut?: object): number {
  if (typeof value === 'string') return VALUE_BYTES_MAX + value.length * ESCAPED_BYTES_MAX;
  if (typeof value !== 'object' || value === leftOut) return VALUE_BYTES_MAX;
  let bytes = VALUE_BYTES_MAX;
  if (Array.isArray(value)) {
    for (const item of value) bytes += bytesMaxOf(item);
    return bytes;
  }
  const fields = value as Readonly<Record<string, unknown>>;
  for (const name in fields) bytes += name.length * ESCAPED_BYTES_MAX + bytesMaxOf(fields[name], leftOut);
  return bytes;
}
