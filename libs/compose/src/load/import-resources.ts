import type { MappingNode } from '../source/source-node.ts';
import { extentOf, mapChildren, mappingNode, nodeAt, placeOf } from '../source/tree.ts';
import { POLICY_KEYS } from '../stack/stack-policies.ts';
import { mergeMappings } from './merge.ts';
import type { ProjectFiles } from './project-files.ts';

/** Top-level keys that describe the included project itself. */
const NOT_IMPORTED = /^(name|version|x-.*)$/;

/** Merges included projects in order, and the document that includes them last. */
export function importResources(own: MappingNode, included: readonly MappingNode[], files: ProjectFiles): MappingNode {
  if (included.length === 0) return own;
  let imported = mappingNode([], own.place);
  for (const project of included) {
    const services = nodeAt(project, ['services']);
    for (const [name, { keyPlace }] of services?.kind === 'mapping' ? services.entries : []) {
      if (nodeAt(imported, ['services', name]) === undefined) continue;
      const { file, line } = placeOf(imported, ['services', name], 'key');
      if (file === keyPlace.file) continue;
      files.warn({ place: keyPlace, text: `service ${name} is also defined at ${file}:${line}. The two are merged.` });
    }
    for (const [key, { keyPlace, value }] of project.entries) {
      if (!POLICY_KEYS.includes(key) || value.isAnchored === true) continue;
      files.warn({ place: keyPlace, text: `${key} is ignored in an included file. Move it to the main one.` });
    }
    files.budget.spend('values', extentOf(project).values, project.place);
    const resources = mapChildren(project, (section, key) => (NOT_IMPORTED.test(key) ? undefined : section));
    imported = mergeMappings(imported, resources, []);
  }
  return mergeMappings(imported, own, []);
}
