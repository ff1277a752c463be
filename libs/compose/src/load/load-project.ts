import path from 'node:path';
import type { SourceBytes } from '../source/decode.ts';
import { checkDepth } from '../source/limits.ts';
import { orRefused, type Refused, refuse, startOf } from '../source/refusal.ts';
import type { Finding, MappingNode, SourceNode } from '../source/source-node.ts';
import { extentOf, isNull, itemsOf, mapAt, mappingNode, nodeAt } from '../source/tree.ts';
import type { Environment } from '../values/container-value.ts';
import { ExtendsResolver } from './extends.ts';
import { importResources } from './import-resources.ts';
import { applyTags, mergeMappings } from './merge.ts';
import { applyProfiles } from './profiles.ts';
import { ProjectFiles, type ReadBytes, type Scope } from './project-files.ts';
import { rebaseProject } from './rebase-paths.ts';
import { checkKeys, toReference } from './references.ts';
import type { UsedVariables } from './used-variables.ts';

export interface LoadOptions {
  readonly environment: Environment;
  /** Paths of the files to read instead of `.env`. */
  readonly envFiles?: readonly string[] | undefined;
  /** The active profiles. Without any, those of COMPOSE_PROFILES. */
  readonly profiles?: readonly string[] | undefined;
  /** The project directory. By default that of the first file. */
  readonly directory?: string | undefined;
  /** The value of COMPOSE_PROJECT_NAME. */
  readonly stack?: string | undefined;
  /** The library's only access to files. */
  readonly readBytes: ReadBytes;
}

/** Compose files as one tree, not yet validated. */
export interface Project {
  /** Holds no `include`, `extends` or tags, and no service of an inactive profile. */
  readonly root: MappingNode;
  /** The caller's environment over that of the env files. */
  readonly environment: Environment;
  /** The absolute directory to which the relative paths in `root` refer. */
  readonly directory: string;
  readonly warnings: readonly Finding[];
  readonly notes: readonly string[];
  readonly variables: UsedVariables;
}

/** Decodes, parses and interpolates the files, resolves `include` and `extends`, merges, and applies profiles. */
export function loadProject(sources: readonly SourceBytes[], options: LoadOptions): Project | Refused {
  return orRefused(() => {
    const files = new ProjectFiles(options.readBytes);
    const first = sources[0]?.name ?? '';
    const directory = options.directory ?? path.dirname(first);
    const named = (options.envFiles ?? []).map((name) => ({ name, place: startOf(name) }));
    const outer = { ...options.environment, ...(options.stack ? { COMPOSE_PROJECT_NAME: options.stack } : {}) };
    const environment = files.environment({ directory, environment: outer }, named, startOf(first));
    const merged = loadFiles(files, sources, { directory, environment }, []);
    const profiles = options.profiles?.length ? options.profiles : (environment['COMPOSE_PROFILES'] ?? '').split(',');
    const active = profiles.map((profile) => profile.trim());
    const root = applyProfiles(merged, active, files.notes);
    const { variables } = files;
    variables.addRemaining(root);
    const [warnings, notes] = [[...files.warnings.values()], [...new Set(files.notes)]];
    return { root, environment, directory: path.resolve(directory), warnings, notes, variables };
  });
}

/** `chain` has the absolute paths of the files that include these. */
function loadFiles(
  files: ProjectFiles,
  sources: readonly SourceBytes[],
  scope: Scope,
  chain: readonly string[],
): MappingNode {
  const resolver = new ExtendsResolver(files, scope);
  let merged = mappingNode([], startOf(sources[0]?.name ?? ''));
  for (const source of sources) {
    for (const document of files.documents(source, scope.environment)) {
      const inner = [...chain, path.resolve(source.name)];
      const included = includesOf(document).map((entry) => loadIncluded(files, entry, scope, inner));
      const own = mapAt(document, ['include'], () => undefined);
      const whole = resolver.apply(importResources(own, included, files));
      // Each merge walks the result so far.
      files.budget.spend('values', extentOf(merged).values, document.place);
      merged = applyTags(mergeMappings(merged, whole, []));
    }
  }
  return merged;
}

function includesOf(document: MappingNode): readonly SourceNode[] {
  const given = nodeAt(document, ['include']);
  if (given === undefined || isNull(given)) return [];
  if (given.kind === 'sequence') return given.items;
  refuse(given.place, 'include: invalid value. Expected a list of paths, or of mappings with "path".');
}

/** An included project is complete by itself, with its own directory and `.env`. */
function loadIncluded(files: ProjectFiles, entry: SourceNode, outer: Scope, chain: readonly string[]): MappingNode {
  checkDepth(chain.length, entry.place);
  checkKeys(entry, 'include', ['path', 'project_directory', 'env_file']);
  const references = (node: SourceNode | undefined) =>
    itemsOf(node).map((item) => toReference(item, 'include', outer.directory));
  const paths = references(entry.kind === 'mapping' ? nodeAt(entry, ['path']) : entry);
  const [first] = paths;
  if (first === undefined) refuse(entry.place, 'include: no file is named. Expected "path: FILE".');
  for (const { name, place } of paths) {
    if (chain.includes(path.resolve(name)))
      refuse(place, `${name} includes itself through a cycle. Remove this entry.`);
  }
  const directory = references(nodeAt(entry, ['project_directory']))[0]?.name ?? path.dirname(first.name);
  const envFiles = references(nodeAt(entry, ['env_file']));
  const environment = files.environment({ ...outer, directory }, envFiles, entry.place);
  const sources = paths.map((file) => files.read(file));
  return rebaseProject(loadFiles(files, sources, { directory, environment }, chain), directory);
}
