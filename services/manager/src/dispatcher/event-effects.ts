import { affectsAssignments } from '@skep/assignments';
import type { ChangeEvent } from '@skep/store';

/** Nodes whose assignments a change of a task may have changed. */
export function nodesOfTaskEvent(event: Extract<ChangeEvent, { kind: 'task' }>): readonly string[] {
  if (event.action !== 'updated') return event.object.nodeId === '' ? [] : [event.object.nodeId];
  if (!affectsAssignments(event.previous, event.object)) return [];
  return [...new Set([event.object.nodeId, event.previous.nodeId])].filter((nodeId) => nodeId !== '');
}

/** Whether a manager has come, gone or moved. */
export function membershipChanged(event: Extract<ChangeEvent, { kind: 'node' }>): boolean {
  const before = event.action === 'updated' ? event.previous.manager?.address : undefined;
  return before !== event.object.manager?.address;
}
