import type { ServiceSpec } from '@skep/contracts';
import { deepEqual, normaliseServiceSpec } from '@skep/objects';
import { truncate } from '../formatting/format.ts';

/** One changed value in a line is not to push out all others. */
const VALUE_LENGTH_MAX = 60;

/** Parts of a spec that everything lies in, and that say nothing to people. */
const SILENT_PARTS: ReadonlySet<string> = new Set(['task', 'container', 'annotations', 'endpoint']);

/**
 * What a spec changes about another, in one line: "image app:1 -> app:2, env +LEVEL -OLD". Values of environment
 * variables are left out, since they may be secret.
 */
export function describeSpecChanges(before: ServiceSpec, after: ServiceSpec): string {
  const changes: string[] = [];
  collect([], normaliseServiceSpec(before), normaliseServiceSpec(after), changes);
  return changes.join(', ');
}

function collect(path: readonly string[], before: unknown, after: unknown, changes: string[]): void {
  if (deepEqual(before, after)) return;
  const [name] = path;
  if (name === 'task' && path.at(-1) === 'forceUpdate') {
    changes.push('forced update');
  } else if (isRecord(before) && isRecord(after)) {
    // In the order in which the newer one has them; what it lost comes last.
    for (const key of new Set([...Object.keys(after), ...Object.keys(before)])) {
      collect([...path, key], before[key], after[key], changes);
    }
  } else if (isTexts(before) && isTexts(after)) {
    changes.push(describeTexts(path, before, after));
  } else if (isScalar(before) && isScalar(after)) {
    changes.push(`${nameOf(path)} ${show(before)} -> ${show(after)}`);
  } else {
    changes.push(`${nameOf(path)} changed`);
  }
}

function describeTexts(path: readonly string[], before: readonly string[], after: readonly string[]): string {
  const isEnvironment = path.at(-1) === 'env';
  const word = (text: string): string => (isEnvironment ? text.replace(/=.*$/s, '') : truncate(text, VALUE_LENGTH_MAX));
  const added = after.filter((text) => !before.includes(text)).map(word);
  const removed = before.filter((text) => !after.includes(text)).map(word);
  const parts = [
    ...added.filter((text) => !removed.includes(text)).map((text) => `+${text}`),
    ...added.filter((text) => removed.includes(text)).map((text) => `~${text}`),
    ...removed.filter((text) => !added.includes(text)).map((text) => `-${text}`),
  ];
  return `${nameOf(path)} ${parts.length === 0 ? 'reordered' : parts.join(' ')}`;
}

/** Words with blanks and capitals would not read as one name. */
function nameOf(path: readonly string[]): string {
  return path
    .filter((part, index) => index === path.length - 1 || !SILENT_PARTS.has(part))
    .map((part) => part.replace(/([A-Z])/g, (letter) => `-${letter.toLowerCase()}`))
    .join('.');
}

function show(value: string | number | boolean | undefined): string {
  return value === undefined || value === '' ? '(none)' : truncate(String(value), VALUE_LENGTH_MAX);
}

function isScalar(value: unknown): value is string | number | boolean | undefined {
  return value === undefined || ['string', 'number', 'boolean'].includes(typeof value);
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
