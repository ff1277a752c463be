import type { Problem, VolumeOperation } from '@skep/contracts';

const REASON_LENGTH_MAX = 1_500;

type Required = 'kind' | 'severity' | 'subject' | 'title' | 'reason' | 'command';

/** `key` tells apart the problems that one subject can have at the same time. By default it is the kind. */
export function toProblem({
  key,
  ...fields
}: Pick<Problem, Required> & Partial<Omit<Problem, 'id'>> & { readonly key?: string }): Problem {
  const { kind, subject, subjectId = '', stack = '', causeId = '', reason } = fields;
  const id = [subject, subjectId, key ?? kind].join('/');
  return { id, ...fields, subjectId, stack, causeId, reason: reason.slice(0, REASON_LENGTH_MAX) };
}

/** The subject of an operation's problem: the stack if it is part of a stack's operation, and otherwise the volume. */
export function subjectOfOperation({ stack }: VolumeOperation, volume: string): Pick<Problem, 'subject' | 'subjectId'> {
  return stack === undefined ? { subject: 'volume', subjectId: volume } : { subject: 'stack', subjectId: stack.name };
}

/** The ID that the node's problem has while it is down. */
export function nodeDownId(nodeId: string): string {
  return `node/${nodeId}/node-down`;
}
