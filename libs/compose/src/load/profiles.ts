import { refuse } from '../source/refusal.ts';
import type { MappingNode, SourceNode } from '../source/source-node.ts';
import { isNull, mapAt, nodeAt, textAt } from '../source/tree.ts';

/** Removes the services that have profiles of which none is active, with a note for each. */
export function applyProfiles(root: MappingNode, active: readonly string[], notes: string[]): MappingNode {
  const disabled = new Map<string, string>();
  const enabled = mapAt(root, ['services', '*'], (service, name) => {
    const profiles = profilesOf(service, name);
    const [first] = profiles;
    if (first === undefined || active.some((profile) => profile === '*' || profiles.includes(profile))) return service;
    disabled.set(name, `--profile ${first}`);
    notes.push(
      `service ${name} is skipped, because none of its profiles is active. Enable it with --profile ${first}.`,
    );
    return undefined;
  });
  return mapAt(enabled, ['services', '*'], (service, name) =>
    mapAt(service, ['depends_on', '*'], (dependency, key) => {
      const needed = textAt(dependency) ?? key;
      const flag = disabled.get(needed);
      if (flag === undefined) return dependency;
      if (textAt(dependency, 'required')?.toLowerCase() === 'false') return undefined;
      const text = `service ${name} depends on ${needed}, whose profiles are not active. Enable it with ${flag}.`;
      return refuse(dependency.place, text);
    }),
  );
}

function profilesOf(service: SourceNode, name: string): readonly string[] {
  const given = nodeAt(service, ['profiles']);
  if (given === undefined || isNull(given)) return [];
  const problem = `services.${name}.profiles: invalid value. Expected a list of names, such as [debug].`;
  if (given.kind !== 'sequence') refuse(given.place, problem);
  return given.items.map((item) => textAt(item) ?? refuse(item.place, problem));
}
