import { labelsOf, nameOf } from './kinds.ts';
import type { ChangeEvent, ObjectKind, StoredObject } from './types.ts';

/** Which changes a watcher wants; each part narrows, and an empty one narrows nothing. */
export interface WatchSelection {
  readonly kinds: readonly ObjectKind[];
  readonly ids: readonly string[];
  /** This service and its tasks. */
  readonly serviceId: string;
  /** This node and the tasks on it. */
  readonly nodeId: string;
  /** Without regard to case; see nameOf. */
  readonly names: readonly string[];
  /** Each must be there, with this value. */
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * Returns a test for the events that a watcher wants. An update that takes an object out of the selection is one of
 * them: without it, a watcher would keep what is no longer there. The test's cost does not grow with the selection.
 */
export function watchFilterOf(selection: WatchSelection): (event: ChangeEvent) => boolean {
  const { serviceId, nodeId } = selection;
  const [kinds, ids] = [new Set(selection.kinds), new Set(selection.ids)];
  const names = new Set(selection.names.map((name) => name.toLowerCase()));
  const hasLabels = labelFilterOf(selection.labels);
  const isSelected = (stored: StoredObject): boolean =>
    (kinds.size === 0 || kinds.has(stored.kind)) &&
    (ids.size === 0 || ids.has(stored.object.id)) &&
    (serviceId === '' || isOfService(stored, serviceId)) &&
    (nodeId === '' || isOnNode(stored, nodeId)) &&
    (names.size === 0 || names.has(nameOf(stored).toLowerCase())) &&
    hasLabels(stored);
  return (event) =>
    isSelected(event) ||
    (event.action === 'updated' && isSelected({ kind: event.kind, object: event.previous } as StoredObject));
}

function isOfService({ kind, object }: StoredObject, serviceId: string): boolean {
  if (kind === 'service') return object.id === serviceId;
  return kind === 'task' && object.serviceId === serviceId;
}

function isOnNode({ kind, object }: StoredObject, nodeId: string): boolean {
  if (kind === 'node') return object.id === nodeId;
  return kind === 'task' && object.nodeId === nodeId;
}

/** Returns a test for objects that have all of these labels. */
export function labelFilterOf(wanted: Readonly<Record<string, string>>): (stored: StoredObject) => boolean {
  const entries = Object.entries(wanted);
  return (stored) =>
    entries.every(([name, value]) => Object.hasOwn(labelsOf(stored), name) && labelsOf(stored)[name] === value);
}
