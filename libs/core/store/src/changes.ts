import type { Change, ObjectKind, Precondition, StoreAction, StoredObjects } from './types.ts';

type Versioned = Pick<StoredObjects[ObjectKind], 'id' | 'meta'>;

/** Requires that the object is still the version that was read. */
export function versionOf(kind: ObjectKind, { id, meta }: Versioned): Precondition {
  return { kind, id, versionIndex: meta.versionIndex };
}

/** Writes a changed copy of a stored object, unless it, or what `also` names, has changed since it was read. */
export function updateOf<K extends ObjectKind>(
  kind: K,
  object: StoredObjects[K],
  also: readonly Precondition[] = [],
): Change {
  const action = { action: 'update', kind, object } as StoreAction;
  return { preconditions: [versionOf(kind, object), ...also], actions: [action] };
}

/** As `updateOf`, but an object at version 0 is created, unless its ID has been taken meanwhile. */
export function writeOf<K extends ObjectKind>(kind: K, object: StoredObjects[K]): Change {
  const action = { action: object.meta.versionIndex === 0 ? 'create' : 'update', kind, object } as StoreAction;
  return { preconditions: [versionOf(kind, object)], actions: [action] };
}

/** Removes an object, unless it has changed since it was read. */
export function removalOf(kind: ObjectKind, object: Versioned): Change {
  return { preconditions: [versionOf(kind, object)], actions: [{ action: 'remove', kind, id: object.id }] };
}
