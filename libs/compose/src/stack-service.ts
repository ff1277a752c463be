import path from 'node:path';
import type { PathProblem } from './document-path.ts';
import { envFileLines } from './values/container-value.ts';
import { present } from './values/parsed.ts';

/** Any mapping of a Compose file. */
export type Mapping = Readonly<Record<string, unknown>>;

/** Keys that say how one machine is to make or start a container, which in a cluster is not theirs to say. */
const IGNORED_KEYS: ReadonlySet<string> = new Set([
  'attach',
  'build',
  'cgroup',
  'cgroup_parent',
  'container_name',
  'develop',
  'domainname',
  'expose',
  'external_links',
  'ipc',
  'links',
  'mac_address',
  'pid',
  'platform',
  'profiles',
  'pull_policy',
  'restart',
  'runtime',
  'userns_mode',
  'uts',
]);

/** Resolves the paths that a Compose service gives relative to its file. */
export interface FileContext {
  /** Where relative paths start from. */
  readonly directory: string;
  /** Reads a file by its path. Throws when it can't. */
  readonly readText: (path: string) => string;
}

export interface PreparedService {
  /** With the keys of a service document, still to be checked. */
  readonly document: Mapping;
  readonly ignored: readonly string[];
  readonly problems: readonly PathProblem[];
}

/** Converts a Compose service to a service document, dropping or rewriting the keys that differ. */
export function prepareService(given: Mapping, name: string, beside: FileContext): PreparedService {
  const problems: PathProblem[] = [];
  const { env_file: envFile, tmpfs, volumes = [], depends_on: dependsOn, ...others } = given;
  const ignored = Object.keys(others).filter((key) => IGNORED_KEYS.has(key));
  const kept = Object.entries(others).filter(([key]) => !IGNORED_KEYS.has(key) && !key.startsWith('x-'));
  const mounts = isList(volumes)
    ? [...volumes.map((mount) => fromDirectory(mount, beside)), ...toTmpfs(tmpfs)]
    : volumes;
  const document: Mapping = {
    ...Object.fromEntries(kept),
    name,
    ...(isList(mounts) && mounts.length === 0 ? {} : { volumes: mounts }),
    ...present('depends_on', conditionsAlone(dependsOn)),
    ...(envFile === undefined ? {} : { environment: withEnvFiles(envFile, others['environment'], beside, problems) }),
  };
  return { document, ignored, problems };
}

/** A path that starts with a dot is one beside the file. */
function fromDirectory(mount: unknown, { directory }: FileContext): unknown {
  if (typeof mount === 'string' && mount.startsWith('.')) {
    const [source = '', ...rest] = mount.split(':');
    return [path.resolve(directory, source), ...rest].join(':');
  }
  if (!isMapping(mount) || typeof mount['source'] !== 'string' || !mount['source'].startsWith('.')) return mount;
  return { ...mount, source: path.resolve(directory, mount['source']) };
}

/** /run, or /run:size=64m,mode=1777. */
function toTmpfs(given: unknown): readonly Mapping[] {
  return listOf(given).map((text) => {
    const [target, options] = text.split(':');
    return { type: 'tmpfs', target, ...(options === undefined ? {} : { tmpfs: { options: options.split(',') } }) };
  });
}

/** `restart` and `required` speak of containers on one machine. */
function conditionsAlone(given: unknown): unknown {
  if (!isMapping(given)) return given;
  return Object.fromEntries(
    Object.entries(given).map(([service, how]) => [
      service,
      isMapping(how) ? present('condition', how['condition']) : how,
    ]),
  );
}

/** What the service says itself counts more than what files say, and a later file more than the one before. */
function withEnvFiles(files: unknown, own: unknown, beside: FileContext, problems: PathProblem[]): Mapping {
  const lines: string[] = [];
  for (const file of listOf(files)) {
    try {
      lines.push(...envFileLines(beside.readText(path.resolve(beside.directory, file))));
    } catch (error) {
      const why = (error as Error).message;
      problems.push({ path: ['env_file'], text: `cannot read "${file}": ${why}. Specify a readable file.` });
    }
  }
  const ownPairs = isMapping(own) ? Object.entries(own) : listOf(own).map(toPair);
  return Object.fromEntries([...lines.map(toPair), ...ownPairs]);
}

/** A name alone is inherited, which a mapping says by nothing. */
function toPair(line: string): readonly [string, unknown] {
  const at = line.indexOf('=');
  return at === -1 ? [line, null] : [line.slice(0, at), line.slice(at + 1)];
}

function listOf(given: unknown): readonly string[] {
  if (given === undefined || given === null) return [];
  const items = isList(given) ? given : [given];
  return items.map((item) => String(isMapping(item) ? item['path'] : item));
}

function isList(given: unknown): given is readonly unknown[] {
  return Array.isArray(given);
}

export function isMapping(given: unknown): given is Mapping {
  return typeof given === 'object' && given !== null && !Array.isArray(given);
}
