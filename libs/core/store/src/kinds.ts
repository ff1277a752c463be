import type { ObjectKind } from './types.ts';

/**
 * Every kind, in the order in which a snapshot lists them. Append only: a snapshot's bytes depend on it.
 */
export const OBJECT_KINDS: readonly ObjectKind[] = [
  'cluster',
  'node',
  'network',
  'service',
  'task',
  'secret',
  'config',
  'volume',
  'image',
  'container',
  'pin',
  'user',
  'audit',
  'session',
];

export function isObjectKind(value: unknown): value is ObjectKind {
  return typeof value === 'string' && (OBJECT_KINDS as readonly string[]).includes(value);
}
