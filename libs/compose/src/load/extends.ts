import path from 'node:path';
import { checkDepth } from '../source/limits.ts';
import { refuse } from '../source/refusal.ts';
import type { MappingNode, SourceNode } from '../source/source-node.ts';
import { isNull, mapAt, mappingNode, nodeAt, spendOnCopy, textAt } from '../source/tree.ts';
import { applyTags, merge, mergeMappings } from './merge.ts';
import type { FileReference, ProjectFiles, Scope } from './project-files.ts';
import { rebaseService } from './rebase-paths.ts';
import { checkKeys, toReference } from './references.ts';

/** A document whose services can be extended. */
interface Origin {
  readonly root: MappingNode;
  readonly directory: string;
  /** The services resolved so far. One is `open` while its base is being resolved. */
  readonly resolved: Map<string, SourceNode | 'open'>;
}

/** Replaces each `extends` with the service that it names, merged under the extending one. */
export class ExtendsResolver {
  private readonly files: ProjectFiles;
  private readonly scope: Scope;
  /** By absolute path, so that each file is parsed once. */
  private readonly origins = new Map<string, Origin>();

  constructor(files: ProjectFiles, scope: Scope) {
    this.files = files;
    this.scope = scope;
  }

  apply(root: MappingNode): MappingNode {
    const origin: Origin = { root, directory: this.scope.directory, resolved: new Map() };
    return mapAt(root, ['services', '*'], (service, name) => this.resolve(origin, name, service, 0));
  }

  private resolve(origin: Origin, name: string, service: SourceNode, depth: number): SourceNode {
    const given = nodeAt(service, ['extends']);
    if (given === undefined) return service;
    const known = origin.resolved.get(name);
    if (known === 'open') refuse(given.place, `service ${name} extends itself through a cycle. Remove one "extends".`);
    if (known !== undefined) return known;
    checkDepth(depth + 1, given.place);
    origin.resolved.set(name, 'open');
    const own = mapAt(service, ['extends'], () => undefined);
    const base = isNull(given) || given.tag === 'reset' ? undefined : this.baseOf(origin, given, depth);
    const resolved = merge(base, own, ['services', '*']);
    origin.resolved.set(name, resolved);
    return resolved;
  }

  private baseOf(origin: Origin, given: SourceNode, depth: number): SourceNode {
    checkKeys(given, 'extends', ['service', 'file']);
    const name = textAt(given) ?? textAt(given, 'service');
    if (name === undefined) refuse(given.place, 'extends: no service is named. Expected "service: NAME".');
    const file = nodeAt(given, ['file']);
    const reference =
      file === undefined || isNull(file) ? undefined : toReference(file, 'extends.file', origin.directory);
    const from = reference === undefined ? origin : this.load(reference);
    const service = nodeAt(from.root, ['services', name]);
    if (service === undefined) {
      const where = reference?.name ?? 'this file';
      refuse(given.place, `extends: service "${name}" is not defined in ${where}. Check the name, or set "file".`);
    }
    const base = this.resolve(from, name, service, depth + 1);
    spendOnCopy(base, this.files.budget, given.place);
    return applyTags(from.directory === origin.directory ? base : rebaseService(base, from.directory));
  }

  private load(file: FileReference): Origin {
    const key = path.resolve(file.name);
    const known = this.origins.get(key);
    if (known !== undefined) return known;
    const root = this.files
      .documents(this.files.read(file), this.scope.environment)
      .reduce((merged, document) => mergeMappings(applyTags(merged), document, []), mappingNode([], file.place));
    const origin: Origin = { root, directory: path.dirname(file.name), resolved: new Map() };
    this.origins.set(key, origin);
    return origin;
  }
}
