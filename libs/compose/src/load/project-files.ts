import path from 'node:path';
import { messageOf } from '@skep/base';
import { decodeText, type SourceBytes } from '../source/decode.ts';
import { EnvFileReader } from '../source/env-file.ts';
import { Budget } from '../source/limits.ts';
import { parseYaml } from '../source/parse-yaml.ts';
import { orRefused, Refusal, refuse } from '../source/refusal.ts';
import type { Finding, MappingNode, Place, SourceNode } from '../source/source-node.ts';
import { extentOf, mapChildren } from '../source/tree.ts';
import { Interpolator, lookupIn } from '../source/variables.ts';
import type { Environment } from '../values/container-value.ts';
import { withoutRepeats } from './unique-items.ts';
import { UsedVariables } from './used-variables.ts';

/** Reads the file at an absolute path, or throws. The error of a file that does not exist has the code `ENOENT`. */
export type ReadBytes = (path: string) => Uint8Array;

/** A file that something names, and where it is named. */
export interface FileReference {
  readonly name: string;
  readonly place: Place;
}

/** The directory and variables with which a file is read. An included project has its own. */
export interface Scope {
  readonly directory: string;
  readonly environment: Environment;
}

/** Interpolation stops after this many problems in a file. */
const PROBLEMS_MAX = 100;

const REASONS: ReadonlyMap<unknown, string> = new Map([
  ['ENOENT', 'it does not exist'],
  ['EISDIR', 'it is a directory'],
  ['EACCES', 'permission denied'],
]);

/** Reads the files of one project against one budget, and collects what there is to say about them. */
export class ProjectFiles {
  readonly budget = new Budget();
  readonly notes: string[] = [];
  /** Keyed so that a variable, or a file that is read twice, warns once. */
  readonly warnings = new Map<string, Finding>();
  readonly variables = new UsedVariables();
  private readonly readBytes: ReadBytes;

  constructor(readBytes: ReadBytes) {
    this.readBytes = readBytes;
  }

  read(file: FileReference): SourceBytes {
    try {
      return { name: file.name, bytes: this.readBytes(path.resolve(file.name)) };
    } catch (error) {
      return refuseUnreadable(file, error);
    }
  }

  /** Adds the variables of the env files, or of the directory's `.env` if none is named. The outer ones win. */
  environment({ directory, environment }: Scope, named: readonly FileReference[], place: Place): Environment {
    const reader = new EnvFileReader(lookupIn(environment), this.budget);
    for (const file of named.length > 0 ? named.map((one) => this.read(one)) : this.dotEnv(directory, place)) {
      this.budget.spend('files', 1, place);
      reader.read(decodeText(file), file.name);
    }
    for (const [name, warning] of reader.interpolator.warnings) this.warn(warning, name);
    this.variables.add(reader.uses);
    const outer = Object.entries(environment).filter(([, value]) => value !== undefined);
    this.budget.spend('values', outer.length, place);
    return Object.fromEntries([...reader.variables, ...outer]);
  }

  /** The documents of a file, interpolated. */
  documents(file: SourceBytes, environment: Environment): readonly MappingNode[] {
    const parsed = parseYaml(file, this.budget);
    const problems = [...parsed.problems];
    const interpolator = new Interpolator(lookupIn(environment), this.budget);
    const documents = parsed.documents.map((root) => {
      if (root.kind === 'mapping') return this.interpolate(root, interpolator, problems);
      return refuse(root.place, 'the document is not a mapping. Expected a Compose file with "services:".');
    });
    if (problems.length > 0) throw new Refusal(problems);
    for (const [name, warning] of interpolator.warnings) this.warn(warning, name);
    this.variables.addDocuments(documents, interpolator.uses);
    return documents.map((root) => withoutRepeats(root, (warning) => this.warn(warning)));
  }

  warn(warning: Finding, key = JSON.stringify(warning)): void {
    if (!this.warnings.has(key)) this.warnings.set(key, warning);
  }

  private dotEnv(directory: string, place: Place): readonly SourceBytes[] {
    const name = path.join(directory, '.env');
    try {
      const bytes = this.readBytes(path.resolve(name));
      this.notes.push(`using variables from ${name}`);
      return [{ name, bytes }];
    } catch (error) {
      // A directory called .env is usually a Python virtual environment.
      return codeOf(error) === 'ENOENT' || codeOf(error) === 'EISDIR' ? [] : refuseUnreadable({ name, place }, error);
    }
  }

  /** Expands values, not keys. A node that aliases share is expanded, and reported, once. */
  private interpolate(root: MappingNode, interpolator: Interpolator, problems: Finding[]): MappingNode {
    const done = new Map<SourceNode, SourceNode>();
    const expand = (node: SourceNode): SourceNode => {
      if (node.kind !== 'scalar') return mapChildren(node, visit);
      const startsWith = /^\$\{?(PWD|HOME)\b/.exec(node.text)?.[1];
      const expanded = orRefused(() => ({
        ...node,
        ...(startsWith && { startsWith }),
        text: interpolator.expand(node.text, node.place),
      }));
      if (!('problems' in expanded)) return expanded;
      if (problems.push(...expanded.problems) >= PROBLEMS_MAX || this.budget.isExceeded) throw new Refusal(problems);
      return node;
    };
    const visit = (node: SourceNode): SourceNode => {
      if (node.kind === 'scalar' && !node.text.includes('$')) return node;
      const known = done.get(node);
      if (known === undefined) {
        const expanded = expand(node);
        done.set(node, expanded);
        return expanded;
      }
      const growth = extentOf(known).characters - extentOf(node).characters;
      this.budget.spend('characters', Math.max(0, growth), node.place);
      return known;
    };
    return mapChildren(root, visit);
  }
}

/** A path that a file gives, as seen from the working directory. */
export function pathIn(directory: string, given: string): string {
  return path.isAbsolute(given) ? given : path.join(directory, given);
}

export function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined;
}

export function refuseUnreadable({ name, place }: FileReference, error: unknown): never {
  const reason = REASONS.get(codeOf(error)) ?? messageOf(error);
  refuse(place, `cannot read ${name}: ${reason.replace(/\.$/, '')}. Check the path.`);
}
