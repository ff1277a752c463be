import path from 'node:path';
import type { MappingNode, SourceNode } from '../source/source-node.ts';
import { mapAt, mapChildren, mappingNode, stringNode, textAt } from '../source/tree.ts';

/** Absolute, in the home directory, or a build context that is a URL or a service. */
const NOT_RELATIVE = /^(\/|~|[a-z][\w+.-]*:\/\/|git@|service:)/i;
const SERVICE_PATHS = 'build build.context env_file env_file.* env_file.*.path label_file label_file.*'.split(' ');
const NAMED_BUILD_PATHS = ['ssh', 'additional_contexts'];

/** Makes the relative paths of a service absolute, for a service that was written in another directory. */
export function rebaseService(service: SourceNode, directory: string): SourceNode {
  const rebase = (node: SourceNode): SourceNode => rebasePath(node, directory);
  const rebased = SERVICE_PATHS.reduce((node, at) => mapAt(node, at.split('.'), rebase), service);
  const withBuild = mapAt(rebased, ['build', '*'], (node, key) =>
    NAMED_BUILD_PATHS.includes(key) ? rebasePairs(node, directory) : node,
  );
  return mapAt(withBuild, ['volumes', '*'], (mount) => {
    if (mount.kind !== 'scalar') return textAt(mount, 'type') === 'bind' ? mapAt(mount, ['source'], rebase) : mount;
    const colon = mount.text.indexOf(':');
    if (colon < 0 || !mount.text.startsWith('.')) return mount;
    return {
      ...mount,
      isRebased: true,
      text: path.resolve(directory, mount.text.slice(0, colon)) + mount.text.slice(colon),
    };
  });
}

/** The same for an included project, whose builds also default to its own directory. */
export function rebaseProject(root: MappingNode, directory: string): MappingNode {
  const rebase = (node: SourceNode): SourceNode => rebasePath(node, directory);
  const services = mapAt(root, ['services', '*'], (service) =>
    rebaseService(mapAt(service, ['build'], withContext), directory),
  );
  const files = mapAt(mapAt(services, ['secrets', '*', 'file'], rebase), ['configs', '*', 'file'], rebase);
  return mapAt(files, ['volumes', '*', 'driver_opts'], (options) =>
    textAt(options, 'o') === 'bind' ? mapAt(options, ['device'], rebase) : options,
  );
}

function withContext(build: SourceNode): SourceNode {
  if (build.kind !== 'mapping' || build.entries.has('context')) return build;
  const { place } = build;
  return mappingNode([...build.entries, ['context', { keyPlace: place, value: stringNode('.', place) }]], place);
}

/** For a mapping of names to paths, or a list of NAME=PATH. */
function rebasePairs(pairs: SourceNode, directory: string): SourceNode {
  return mapChildren(pairs, (item) => {
    const text = textAt(item) ?? '';
    const prefix = pairs.kind === 'mapping' ? '' : (/^[^=]*=/.exec(text)?.[0] ?? text);
    const given = text.slice(prefix.length);
    if (given === '' || NOT_RELATIVE.test(given)) return item;
    return { ...item, ...stringNode(prefix + path.resolve(directory, given), item.place) };
  });
}

function rebasePath(node: SourceNode, directory: string): SourceNode {
  const text = textAt(node);
  if (text === undefined || NOT_RELATIVE.test(text)) return node;
  return { ...node, ...stringNode(path.resolve(directory, text), node.place), isRebased: true };
}
