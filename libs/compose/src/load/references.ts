import { refuse } from '../source/refusal.ts';
import type { SourceNode } from '../source/source-node.ts';
import { textAt } from '../source/tree.ts';
import { type FileReference, pathIn } from './project-files.ts';

/** Refuses the unknown keys of an `extends` or `include`, which is gone by the time the schema is checked. */
export function checkKeys(node: SourceNode, where: string, allowed: readonly string[]): void {
  if (node.kind !== 'mapping') return;
  for (const [key, { keyPlace }] of node.entries) {
    if (allowed.includes(key) || key.startsWith('x-')) continue;
    refuse(keyPlace, `unknown key "${key}" in ${where}. Expected one of ${allowed.join(', ')}.`);
  }
}

/** The local file or directory that a value names. */
export function toReference(node: SourceNode, where: string, directory: string): FileReference {
  const given = textAt(node) ?? '';
  if (given === '') refuse(node.place, `${where}: invalid value. Expected a path.`);
  if (/^([a-z][\w+.-]*:\/\/|git@)/i.test(given)) {
    refuse(node.place, `${where}: remote files are not supported. Download the file and give its path.`);
  }
  return { name: pathIn(directory, given), place: node.place };
}
