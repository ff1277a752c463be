import { isDeepStrictEqual } from 'node:util';
import { refuse } from '../source/refusal.ts';
import type { MappingEntry, MappingNode } from '../source/source-node.ts';
import { isNull, mappingNode, toPlain } from '../source/tree.ts';
import { mergeMappings } from './merge.ts';

/** Top-level keys that describe the included project itself. */
const NOT_IMPORTED = /^(name|version|x-.*)$/;

/** Adds the definitions of included projects to a document, whose own definitions are merged over them. */
export function importResources(own: MappingNode, included: readonly MappingNode[]): MappingNode {
  if (included.length === 0) return own;
  const sections = new Map<string, MappingEntry>();
  const definitions = new Map<string, Map<string, MappingEntry>>();
  for (const [section, { keyPlace, value }] of included.flatMap(({ entries }) => [...entries])) {
    if (NOT_IMPORTED.test(section) || isNull(value)) continue;
    if (value.kind !== 'mapping') refuse(value.place, `${section}: invalid value. Expected a mapping.`);
    const entries = definitions.get(section) ?? new Map<string, MappingEntry>();
    definitions.set(section, entries);
    sections.set(section, { keyPlace, value: { ...value, entries } });
    for (const [name, entry] of value.entries) {
      const earlier = entries.get(name);
      if (earlier !== undefined && !isDeepStrictEqual(toPlain(earlier.value), toPlain(entry.value))) {
        const other = `${earlier.keyPlace.file}:${earlier.keyPlace.line}`;
        refuse(entry.keyPlace, `${section}.${name} is defined differently at ${other}. Rename one of them.`);
      }
      entries.set(name, entry);
    }
  }
  return mergeMappings(mappingNode(sections, own.place), own, []);
}
