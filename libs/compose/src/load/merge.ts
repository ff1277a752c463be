import { refuse } from '../source/refusal.ts';
import type { MappingEntry, MappingNode, Place, SourceNode } from '../source/source-node.ts';
import { isNull, itemsOf, mapChildren, mappingNode, stringNode, textAt } from '../source/tree.ts';
import { IDENTITIES, uniqueItems, wholeValue } from './unique-items.ts';

type Path = readonly string[];
type Rule = (base: SourceNode, over: SourceNode, path: Path) => SourceNode;

/** The mappings whose keys are the user's names. */
const NAMED = /^(services|networks|volumes|secrets|configs|services\.\*\.(networks|ulimits|depends_on))$/;

const replace: Rule = (_, over) => over;

/** Brings both sides to one form before they merge. */
function inForm(convert: (node: SourceNode) => SourceNode): Rule {
  return (base, over, path) => mergeByKind(convert(base), convert(over), path);
}

const asList = inForm((node) => ({ kind: 'sequence', items: itemsOf(node), place: node.place }));

/** A null overrides here: the variable is then taken from the environment. */
const asPairs: Rule = (base, over, path) => {
  const [earlier, later] = [listToMapping(base, pairEntry), listToMapping(over, pairEntry)];
  if (earlier.kind !== 'mapping' || later.kind !== 'mapping') return mergeByKind(earlier, later, path);
  return mappingNode([...earlier.entries, ...later.entries], base.place);
};

/** A host may have several addresses, so entries add up. */
const asHosts: Rule = (base, over) => {
  const items = [base, over].flatMap((node) =>
    node.kind === 'mapping'
      ? [...node.entries].flatMap(([host, { value }]) =>
          itemsOf(value).map((item) =>
            item.kind === 'scalar' ? stringNode(`${host}=${item.text}`, item.place) : item,
          ),
        )
      : itemsOf(node),
  );
  return uniqueItems({ kind: 'sequence', items, place: base.place }, (item) => textAt(item)?.replace(/[:=]/, '='));
};

/** The options of one driver mean nothing to another. */
const asLogging: Rule = (base, over, path) => {
  const [earlier, later] = [textAt(base, 'driver'), textAt(over, 'driver')];
  return earlier !== undefined && later !== undefined && earlier !== later ? over : mergeByKind(base, over, path);
};

/** The later file says which subnets there are. Each keeps the earlier file's other settings. */
const asSubnets: Rule = (base, over, path) => {
  const earlier = new Map(itemsOf(base).map((pool) => [textAt(pool, 'subnet'), pool]));
  return mapChildren(over, (pool) => merge(earlier.get(textAt(pool, 'subnet')), pool, [...path, '*']));
};

const asDependencies: Rule = (base, over, path) => {
  if (base.kind === 'sequence' && over.kind === 'sequence') return mergeByKind(base, over, path);
  const started = (name: string, place: Place): Named => [
    name,
    single('condition', stringNode('service_started', place)),
  ];
  return mergeByKind(listToMapping(base, started), listToMapping(over, started), path);
};

/** The specification's exceptions to "mappings merge, lists are appended, scalars are replaced". */
const RULES: ReadonlyMap<string, Rule> = new Map([
  ...ofService(replace, 'command entrypoint healthcheck.test ulimits.*'),
  ...ofService(asList, 'dns dns_opt dns_search env_file label_file tmpfs'),
  ...ofService(asPairs, 'environment labels annotations sysctls deploy.labels'),
  ...ofService(asPairs, 'build.args build.labels build.additional_contexts build.ssh'),
  ...ofService(asHosts, 'extra_hosts build.extra_hosts'),
  ...ofService(asLogging, 'logging'),
  ...ofService(asDependencies, 'depends_on'),
  ...ofService(
    inForm((node) => listToMapping(node, (name, place) => [name, nullNode(place)])),
    'networks',
  ),
  ...ofService(
    inForm((node) => (node.kind === 'scalar' ? single('context', node) : node)),
    'build',
  ),
  ...['networks', 'volumes', 'secrets', 'configs'].map((section) => [`${section}.*.labels`, asPairs] as const),
  ['networks.*.ipam.config', asSubnets],
]);

function ofService(rule: Rule, keys: string): readonly (readonly [string, Rule])[] {
  return keys.split(' ').map((key) => [`services.*.${key}`, rule]);
}

/** Merges a later value over an earlier one. The later one's tags stay in the result until `applyTags`. */
export function merge(base: SourceNode | undefined, over: SourceNode, path: Path): SourceNode {
  if (base === undefined || isNull(base) || over.tag !== undefined) return over;
  const rule = RULES.get(path.join('.')) ?? mergeByKind;
  return isNull(over) && rule !== replace ? base : rule(base, over, path);
}

export function mergeMappings(base: MappingNode, over: MappingNode, path: Path): MappingNode {
  const entries = new Map(base.entries);
  const isNamed = NAMED.test(path.join('.'));
  for (const [key, { keyPlace, value }] of over.entries) {
    const earlier = !isNamed && key.startsWith('x-') ? undefined : entries.get(key);
    entries.set(key, { keyPlace, value: merge(earlier?.value, value, [...path, isNamed ? '*' : key]) });
  }
  return { kind: 'mapping', entries, place: base.entries.size === 0 ? over.place : base.place };
}

function mergeByKind(base: SourceNode, over: SourceNode, path: Path): SourceNode {
  if (base.kind === 'mapping' && over.kind === 'mapping') return mergeMappings(base, over, path);
  if (base.kind === 'sequence' && over.kind === 'sequence') {
    const identity = path[0] === 'services' ? IDENTITIES.get(path.slice(2).join('.')) : undefined;
    return uniqueItems({ ...base, items: [...base.items, ...over.items] }, identity ?? wholeValue);
  }
  if (base.kind === 'scalar' || path.at(-1) === 'external') return over;
  const earlier = `the ${base.kind === 'mapping' ? 'mapping' : 'list'} at ${base.place.file}:${base.place.line}`;
  refuse(over.place, `this value cannot be merged with ${earlier}. Use the same form, or tag it !override.`);
}

/** Drops the values tagged `!reset`, and removes the tag from those tagged `!override`. */
export function applyTags<Node extends SourceNode>(node: Node): Node {
  const applied = mapChildren(node, (child) => (child.tag === 'reset' ? undefined : applyTags(child)));
  if (applied.tag === undefined) return applied;
  const untagged = { ...applied };
  Reflect.deleteProperty(untagged, 'tag');
  return untagged;
}

type Named = readonly [string, SourceNode];

function listToMapping(node: SourceNode, toEntry: (text: string, place: Place) => Named): SourceNode {
  if (node.kind !== 'sequence') return node;
  const entries = node.items.map((item): readonly [string, MappingEntry] => {
    if (item.kind !== 'scalar')
      refuse(item.place, 'invalid list entry. Expected a string, such as NAME=VALUE or NAME.');
    const [name, value] = toEntry(item.text, item.place);
    return [name, { keyPlace: item.place, value: item.tag === undefined ? value : { ...value, tag: item.tag } }];
  });
  return mappingNode(entries, node.place);
}

function pairEntry(text: string, place: Place): Named {
  const at = text.indexOf('=');
  return at < 0 ? [text, nullNode(place)] : [text.slice(0, at), stringNode(text.slice(at + 1), place)];
}

function nullNode(place: Place): SourceNode {
  return { kind: 'scalar', text: '', written: 'null', place };
}

function single(key: string, value: SourceNode): MappingNode {
  return mappingNode([[key, { keyPlace: value.place, value }]], value.place);
}
