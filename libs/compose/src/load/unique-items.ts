import path from 'node:path';
import type { Finding, MappingNode, SequenceNode, SourceNode } from '../source/source-node.ts';
import { mapAt, mapChildren, textAt, toPlain } from '../source/tree.ts';

/** What makes an item of a list unique. Undefined for a malformed item, which the schema reports. */
type Identity = (item: SourceNode) => string | undefined;

export const wholeValue: Identity = (item) => textAt(item) ?? JSON.stringify(toPlain(item));

/** The target of SOURCE:TARGET[:OPTIONS], of a lone TARGET, or of the long form. */
const target: Identity = (item) => {
  const parts = textAt(item)?.split(':');
  const given = parts === undefined ? textAt(item, 'target') : (parts[1] ?? parts[0]);
  return given?.replace(/(?<=.)\/$/, '');
};

function fileIn(directory: string): Identity {
  return (item) => {
    const name = textAt(item) ?? textAt(item, 'target') ?? textAt(item, 'source');
    return name === undefined ? undefined : path.posix.resolve(directory, name);
  };
}

const port: Identity = (item) => {
  if (item.kind !== 'scalar') {
    const [address = '', published = '', inside, protocol = 'tcp'] = ['host_ip', 'published', 'target', 'protocol'].map(
      (key) => textAt(item, key),
    );
    return inside === undefined ? undefined : [address, published, inside, protocol].join(' ');
  }
  const [ports = '', protocol = 'tcp'] = item.text.split('/');
  const parts = ports.split(':');
  const [inside, published = ''] = [parts.pop(), parts.pop()];
  return [parts.join(':').replace(/^\[|\]$/g, ''), published, inside, protocol.toLowerCase()].join(' ');
};

/** The lists of a service that hold each item once. */
export const IDENTITIES: ReadonlyMap<string, Identity> = new Map([
  ['ports', port],
  ['volumes', target],
  ['devices', target],
  ['secrets', fileIn('/run/secrets')],
  ['configs', fileIn('/')],
  ['env_file', (item) => textAt(item) ?? textAt(item, 'path')],
  ...'cap_add cap_drop dns dns_opt dns_search expose links profiles tmpfs'
    .split(' ')
    .map((key) => [key, wholeValue] as const),
]);

/** A later item takes the position of an earlier one with the same identity. */
export function uniqueItems(
  list: SequenceNode,
  identity: Identity,
  onReplaced?: (earlier: SourceNode, later: SourceNode) => void,
): SequenceNode {
  const items = new Map<string | number, SourceNode>();
  for (const [index, item] of list.items.entries()) {
    const key = identity(item) ?? index;
    const earlier = items.get(key);
    if (earlier !== undefined) onReplaced?.(earlier, item);
    items.set(key, item);
  }
  return items.size === list.items.length ? list : { ...list, items: [...items.values()] };
}

/** Removes the repeats within one file, and warns unless they are written alike. */
export function withoutRepeats(root: MappingNode, warn: (warning: Finding) => void): MappingNode {
  return mapAt(root, ['services', '*'], (service) =>
    mapChildren(service, (list, key) => {
      const identity = IDENTITIES.get(key);
      if (identity === undefined || list.kind !== 'sequence') return list;
      return uniqueItems(list, identity, (earlier, later) => {
        if (earlier.kind === 'scalar' && earlier.text === textAt(later)) return;
        const text = `${key}: this entry is ignored, because the one on line ${later.place.line} replaces it.`;
        warn({ place: earlier.place, text });
      });
    }),
  );
}
