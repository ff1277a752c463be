import { type AssignmentDifference, omitKnownSpecs } from '@skep/assignments';
import type { AssignmentSet, SessionResponse, Task } from '@skep/contracts';
import { estimateTaskBytes } from '@skep/store';

/** A quarter of gRPC's message limit, because sizes are estimates and heartbeat replies queue behind each message. */
const ASSIGNMENT_PART_BYTES_MAX = 1024 * 1024;

export type AssignmentMessage = Extract<SessionResponse, { readonly kind: 'assignment-set' | 'assignment-change' }>;

/** A full set, in as many messages as its size needs. */
export function setMessages(set: AssignmentSet): readonly AssignmentMessage[] {
  const parts = splitAssignments(set.tasks);
  return parts.map((tasks, at) => ({
    kind: 'assignment-set',
    ...set,
    tasks,
    ...(at < parts.length - 1 && { continues: true }),
  }));
}

/**
 * A difference as a chain of changes that starts at state `from`. Only the last has the log index, so a worker whose
 * session breaks in between does not claim to be up to date.
 */
export function changeMessages(
  difference: AssignmentDifference,
  from: number,
  asOfIndex: number,
): readonly AssignmentMessage[] {
  const parts = splitAssignments(difference.updated);
  return parts.map((updated, at) => ({
    kind: 'assignment-change',
    appliesTo: from + at,
    resultsIn: from + at + 1,
    updated,
    removedTaskIds: at === 0 ? difference.removedTaskIds : [],
    ...(at === parts.length - 1 && { asOfIndex }),
  }));
}

/** The message without the specs that it repeats, or that the worker has in its `held` tasks. */
export function withoutKnownSpecs(message: AssignmentMessage, held: readonly Task[]): AssignmentMessage {
  const isSet = message.kind === 'assignment-set';
  const { tasks, specSources } = omitKnownSpecs(isSet ? message.tasks : message.updated, held);
  if (specSources === undefined) return message;
  return isSet ? { ...message, tasks, specSources } : { ...message, updated: tasks, specSources };
}

/** Splits tasks into message-sized lists. Always returns at least one list, which may be empty. */
function splitAssignments(tasks: readonly Task[]): readonly (readonly Task[])[] {
  let part: Task[] = [];
  const parts = [part];
  let partBytes = 0;
  for (const task of tasks) {
    const bytes = estimateTaskBytes(task);
    if (part.length > 0 && partBytes + bytes > ASSIGNMENT_PART_BYTES_MAX) {
      part = [];
      parts.push(part);
      partBytes = 0;
    }
    part.push(task);
    partBytes += bytes;
  }
  return parts;
}
