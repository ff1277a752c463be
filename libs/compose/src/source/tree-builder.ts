import { type Alias, isAlias, isMap, isScalar, type ParsedNode, type Scalar, type YAMLMap } from 'yaml';
import { nearestWord } from '../nearest-word.ts';
import { type Budget, checkDepth } from './limits.ts';
import { refuse } from './refusal.ts';
import type { Finding, MappingEntry, Place, ScalarNode, SourceNode } from './source-node.ts';
import { spendOnCopy } from './tree.ts';

const STANDARD_TAG = /^tag:yaml\.org,2002:(str|int|float|bool|null|map|seq|merge)$/;
const NUMBER = /^([-+]?(\.\d+|\d+(\.\d*)?)([eE][-+]?\d+)?|0o[0-7]+|0x[\da-fA-F]+)$/;

/** Converts one parsed document to source nodes. An alias shares the node of its anchor, but counts as a copy. */
export class TreeBuilder {
  private readonly locate: (offset: number) => Place;
  private readonly budget: Budget;
  private readonly problems: Finding[];
  /** An anchor is `open` while its own value is being built. */
  private readonly anchors = new Map<string, SourceNode | 'open'>();

  constructor(locate: (offset: number) => Place, budget: Budget, problems: Finding[]) {
    this.locate = locate;
    this.budget = budget;
    this.problems = problems;
  }

  /** `keyPlace` stands in for the place of a value that was left empty. */
  build(node: ParsedNode | null, depth = 0, keyPlace?: Place): SourceNode {
    if (node === null) return { kind: 'scalar', text: '', written: 'null', place: keyPlace ?? this.locate(0) };
    const isEmpty = node.range[0] === node.range[1];
    const place = isEmpty && keyPlace !== undefined ? keyPlace : this.locate(node.range[0]);
    if (isAlias(node)) return this.resolve(node, depth, place);
    this.budget.spend('values', 1, place);
    if (node.anchor !== undefined) this.anchors.set(node.anchor, 'open');
    const built = withTag(this.content(node, depth, place), node.tag);
    if (node.anchor === undefined) return built;
    const anchored = { ...built, isAnchored: true } as const;
    this.anchors.set(node.anchor, anchored);
    return anchored;
  }

  private content(node: Exclude<ParsedNode, Alias.Parsed>, depth: number, place: Place): SourceNode {
    if (isScalar(node)) {
      this.budget.spend('characters', node.source.length, place);
      return { kind: 'scalar', text: node.source, written: writtenType(node), place };
    }
    checkDepth(depth + 1, place);
    if (isMap(node)) return { kind: 'mapping', entries: this.entries(node, depth + 1), place };
    return { kind: 'sequence', items: node.items.map((item) => this.build(item, depth + 1)), place };
  }

  private resolve({ source: name }: Alias, depth: number, place: Place): SourceNode {
    const target = this.anchors.get(name);
    if (target === 'open') refuse(place, `alias "*${name}" is inside its own anchor. Remove the cycle.`);
    if (target === undefined) {
      const nearest = name.length > 100 ? undefined : nearestWord(name, [...this.anchors.keys()].slice(0, 1000));
      const hint =
        nearest === undefined ? `Define "&${name}" above it, or quote the value.` : `Did you mean "*${nearest}"?`;
      refuse(place, `alias "*${name}" has no anchor. ${hint}`);
    }
    checkDepth(depth + spendOnCopy(target, this.budget, place).depth, place);
    return target;
  }

  /** A mapping's own keys win over those of `<<`, and an earlier mapping in `<<` wins over a later one. */
  private entries(node: YAMLMap.Parsed, depth: number): ReadonlyMap<string, MappingEntry> {
    const entries = new Map<string, MappingEntry>();
    const own = new Set<string>();
    for (const pair of node.items) {
      const key = this.build(pair.key, depth);
      if (key.kind !== 'scalar') {
        refuse(key.place, 'a key cannot be a list or a mapping. Quote a value that starts with "{{".');
      }
      const value = this.build(pair.value, depth, key.place);
      if (key.text === '<<' && isScalar(pair.key) && pair.key.type === 'PLAIN') {
        for (const [name, entry] of mergedEntries(value, key.place)) if (!entries.has(name)) entries.set(name, entry);
        continue;
      }
      if (own.has(key.text)) {
        this.problems.push({ place: key.place, text: `duplicate key "${key.text}". Specify each key only once.` });
      }
      own.add(key.text);
      entries.set(key.text, { keyPlace: key.place, value });
    }
    return entries;
  }
}

function mergedEntries(value: SourceNode, place: Place): readonly (readonly [string, MappingEntry])[] {
  return (value.kind === 'sequence' ? value.items : [value]).flatMap((source) =>
    source.kind === 'mapping'
      ? [...source.entries]
      : refuse(place, 'invalid value for "<<". Expected a mapping or a list of mappings, such as "<<: *defaults".'),
  );
}

/** The type in YAML 1.2's core schema. */
function writtenType({ source, type, tag = '' }: Scalar.Parsed): ScalarNode['written'] {
  const isTyped = /:(int|float|bool|null)$/.test(tag);
  if (tag === '!' || tag.endsWith(':str') || (type !== 'PLAIN' && !isTyped)) return 'string';
  if (/^(|~|null|Null|NULL)$/.test(source)) return 'null';
  if (/^(true|True|TRUE|false|False|FALSE)$/.test(source)) return 'boolean';
  return NUMBER.test(source) ? 'number' : 'string';
}

function withTag(node: SourceNode, tag: string | undefined): SourceNode {
  if (tag === undefined || tag === '!' || STANDARD_TAG.test(tag)) return node;
  if (tag === '!reset') return { ...node, tag: 'reset' };
  if (tag === '!override') return { ...node, tag: 'override' };
  const written = tag.replace('tag:yaml.org,2002:', '!!');
  refuse(node.place, `unknown tag "${written}". Expected !reset or !override. Quote a value that starts with "!".`);
}
