import type { DocumentPath } from '../document-path.ts';
import type { Budget } from './limits.ts';
import type { MappingEntry, MappingNode, Place, ScalarNode, SourceNode } from './source-node.ts';

/** A tree as plain data, with scalars of the type that YAML gives them. */
export function toPlain(node: SourceNode): unknown {
  if (node.kind === 'sequence') return node.items.map(toPlain);
  // Object.fromEntries defines own properties, so "__proto__" is an ordinary key.
  if (node.kind === 'mapping')
    return Object.fromEntries([...node.entries].map(([k, { value }]) => [k, toPlain(value)]));
  if (node.written === 'null') return null;
  if (node.written === 'boolean') return node.text.toLowerCase() === 'true';
  return node.written === 'number' ? Number(node.text) : node.text;
}

/** Where the value at a path, or its key, was written. If the path leads nowhere, the last part that exists. */
export function placeOf(root: SourceNode, path: DocumentPath, part: 'value' | 'key' = 'value'): Place {
  let [node, place] = [root, root.place];
  for (const step of path) {
    const entry = entryAt(node, step);
    if (entry === undefined) break;
    node = entry.value;
    place = part === 'key' ? entry.keyPlace : node.place;
  }
  return place;
}

export function nodeAt(root: SourceNode | undefined, path: DocumentPath): SourceNode | undefined {
  return path.reduce((node, step) => (node === undefined ? undefined : entryAt(node, step)?.value), root);
}

function entryAt(node: SourceNode, step: string | number): MappingEntry | undefined {
  if (node.kind === 'mapping') return node.entries.get(String(step));
  const item = node.kind === 'sequence' && typeof step === 'number' ? node.items[step] : undefined;
  return item === undefined ? undefined : { keyPlace: item.place, value: item };
}

/** The text of the scalar at a path, unless it is null or something else is there. */
export function textAt(root: SourceNode | undefined, ...path: DocumentPath): string | undefined {
  const node = nodeAt(root, path);
  return node?.kind === 'scalar' && node.written !== 'null' ? node.text : undefined;
}

export function isNull(node: SourceNode): boolean {
  return node.kind === 'scalar' && node.written === 'null';
}

/** The items of a value that may be a list, a single item or nothing. */
export function itemsOf(node: SourceNode | undefined): readonly SourceNode[] {
  if (node === undefined || isNull(node)) return [];
  return node.kind === 'sequence' ? node.items : [node];
}

export function stringNode(text: string, place: Place): ScalarNode {
  return { kind: 'scalar', text, written: 'string', place };
}

export function mappingNode(entries: Iterable<readonly [string, MappingEntry]>, place: Place): MappingNode {
  return { kind: 'mapping', entries: new Map(entries), place };
}

type Change = (child: SourceNode, key: string) => SourceNode | undefined;

/** Replaces each child, or drops it for undefined. Returns the same node if nothing changes, so aliases stay shared. */
export function mapChildren<Node extends SourceNode>(node: Node, change: Change): Node {
  if (node.kind === 'scalar') return node;
  if (node.kind === 'sequence') {
    const items = node.items.map((item, index) => change(item, String(index)));
    const isSame = items.every((item, index) => item === node.items[index]);
    return isSame ? node : { ...node, items: items.filter((item) => item !== undefined) };
  }
  let entries: Map<string, MappingEntry> | undefined;
  for (const [key, entry] of node.entries) {
    const value = change(entry.value, key);
    if (value === entry.value) continue;
    entries ??= new Map(node.entries);
    if (value === undefined) entries.delete(key);
    else entries.set(key, { ...entry, value });
  }
  return entries === undefined ? node : { ...node, entries };
}

/** Changes the values at a path in which `*` stands for every key or item. */
export function mapAt<Node extends SourceNode>(node: Node, [step, ...rest]: readonly string[], change: Change): Node {
  return mapChildren(node, (child, key) => {
    if (step !== '*' && step !== key) return child;
    return rest.length === 0 ? change(child, key) : mapAt(child, rest, change);
  });
}

/** The size of a tree with its aliases expanded. */
export interface Extent {
  readonly values: number;
  readonly characters: number;
  readonly depth: number;
}

const extents = new WeakMap<SourceNode, Extent>();

export function extentOf(node: SourceNode): Extent {
  if (node.kind === 'scalar') return { values: 1, characters: node.text.length, depth: 0 };
  const known = extents.get(node);
  if (known !== undefined) return known;
  const extent = { values: 1, characters: 0, depth: 1 };
  mapChildren(node, (child, key) => {
    const { values, characters, depth } = extentOf(child);
    extent.values += values;
    extent.characters += characters + (node.kind === 'mapping' ? key.length : 0);
    extent.depth = Math.max(extent.depth, depth + 1);
    return child;
  });
  extents.set(node, extent);
  return extent;
}

/** Counts one more use of a tree against the limits. */
export function spendOnCopy(node: SourceNode, budget: Budget, place: Place): Extent {
  const extent = extentOf(node);
  budget.spend('values', extent.values, place);
  budget.spend('characters', extent.characters, place);
  return extent;
}
