import path from 'node:path';
import { findingLines } from '../file-problems.ts';
import type { SourceBytes } from '../source/decode.ts';
import { parseYaml } from '../source/parse-yaml.ts';
import { orRefused, Refusal, startOf } from '../source/refusal.ts';
import { nodeAt, textAt } from '../source/tree.ts';
import { Interpolator, lookupIn } from '../source/variables.ts';
import type { Environment } from '../values/container-value.ts';
import type { LoadOptions } from './load-project.ts';
import { pathIn, ProjectFiles } from './project-files.ts';

/** In Compose's order of preference. */
const FILE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const OVERRIDE_NAMES = ['compose', 'docker-compose'].flatMap((stem) => [
  `${stem}.override.yml`,
  `${stem}.override.yaml`,
]);

type FindOptions = Pick<LoadOptions, 'environment' | 'envFiles' | 'readBytes'>;

interface Problems {
  readonly kind: 'problems';
  readonly lines: readonly string[];
}

interface FoundFiles {
  readonly kind: 'files';
  /** Empty if there is no Compose file. */
  readonly paths: readonly string[];
  /** To read the files with. It includes the starting directory's `.env` if the project is elsewhere. */
  readonly environment: Environment;
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
}

/** The files of COMPOSE_FILE, or else the nearest default file in or above a directory, with its override file. */
export function findComposeFiles(
  directory: string,
  options: FindOptions & { readonly exists: (path: string) => boolean },
): FoundFiles | Problems {
  return orProblems(() => {
    const files = new ProjectFiles(options.readBytes);
    const environment = environmentIn(directory, files, options);
    const listed = (environment['COMPOSE_FILE'] ?? '')
      .split(environment['COMPOSE_PATH_SEPARATOR'] || path.delimiter)
      .filter((name) => name !== '')
      .map((name) => (name === '-' ? name : pathIn(directory, name)));
    const choices = listed.length > 0 ? listed.map((name) => [name]) : defaultFiles(directory, options.exists);
    const paths = choices.flatMap((names) => names.slice(0, 1));
    const warnings = choices
      .filter((names) => names.length > 1)
      .map(([used, ...others]) => `using ${used}, and ignoring ${others.join(' and ')}. Keep only one of them.`);
    const isHere = path.resolve(path.dirname(paths[0] ?? '')) === path.resolve(directory);
    return {
      kind: 'files',
      paths,
      warnings,
      ...(isHere ? { environment: options.environment, notes: [] } : { environment, notes: files.notes }),
    };
  });
}

/** The candidates for the Compose file, and those for the override file. */
function defaultFiles(start: string, exists: (path: string) => boolean): readonly (readonly string[])[] {
  for (let directory = start; ; directory = path.join(directory, '..')) {
    const existing = (names: readonly string[]) =>
      names.map((name) => path.join(directory, name)).filter((name) => exists(path.resolve(name)));
    const found = existing(FILE_NAMES);
    if (found.length > 0) return [found, existing(OVERRIDE_NAMES)];
    if (path.resolve(directory) === path.resolve(directory, '..')) return [];
  }
}

/**
 * COMPOSE_PROJECT_NAME, or else the last top-level `name`, or else the name of the first file's directory. Nothing
 * else is interpolated or checked. The name is empty if none of its characters is allowed.
 */
export function readProjectName(
  sources: readonly SourceBytes[],
  options: FindOptions,
): { readonly kind: 'name'; readonly name: string } | Problems {
  return orProblems(() => {
    const files = new ProjectFiles(options.readBytes);
    const directory = path.dirname(sources[0]?.name ?? '');
    const environment = environmentIn(directory, files, options);
    const given = environment['COMPOSE_PROJECT_NAME'];
    if (given) return { kind: 'name', name: given };
    const documents = sources.flatMap((source) => {
      const parsed = parseYaml(source, files.budget);
      if (parsed.problems.length > 0) throw new Refusal(parsed.problems);
      return parsed.documents;
    });
    const node = documents.map((root) => nodeAt(root, ['name'])).findLast((name) => textAt(name));
    const interpolator = new Interpolator(lookupIn(environment), files.budget);
    const written = node === undefined ? '' : interpolator.expand(textAt(node) ?? '', node.place);
    return { kind: 'name', name: toProjectName(written || path.basename(path.resolve(directory))) };
  });
}

/** Lower case, without the characters that Compose does not allow in a project's name. */
export function toProjectName(text: string): string {
  return text
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
}

function environmentIn(directory: string, files: ProjectFiles, { environment, envFiles = [] }: FindOptions) {
  const named = envFiles.map((name) => ({ name, place: startOf(name) }));
  return files.environment({ directory, environment }, named, startOf(path.join(directory, '.env')));
}

function orProblems<T extends { readonly kind: string }>(read: () => T): T | Problems {
  const result = orRefused(read);
  return 'problems' in result ? { kind: 'problems', lines: findingLines(result.problems) } : result;
}
