// Compares the files that the stack would get from this machine with those that Compose's containers have.
import { createHash, randomUUID } from 'node:crypto';
import { posix } from 'node:path';
import { idOfSet } from '@skep/adapter-docker/transfer';
import type { ServiceSpec } from '@skep/contracts';
import type { DesiredState } from '@skep/deploy';
import { READ_CAPABILITIES, runHelper } from '@skep/helper-containers';
import {
  ancestorsOf,
  cleanPath,
  containerFilesOf,
  filePathsIn,
  type FileSet,
  folderOfVolume,
  isWithinAny,
  namePaths,
  pathWithin,
  PROJECT_FILES_MAX,
  type SentEntry,
} from '@skep/objects';
import type { Delivery, MountPlan } from '../../project/mount-plan.ts';
import { readTar } from '../../tar/tar-reader.ts';
import type { NodeEngine } from '../engines.ts';
import { pairMounts, toCopies } from './mounts.ts';
import type { ComposeProject, Container } from './project.ts';
import type { FolderCopy } from './record.ts';

/**
 * For each existing path on stdin, prints its digest or link target, two spaces, the path and a NUL. With a number as
 * its argument, it first lists up to that many of the folder's files, with "unread" in place of a digest.
 */
const LIST = `
cd /from
[ -z "$1" ] || find root -name .git -prune -o ! -type d -printf 'unread  %p\\0' | head -zn "$1"
cat >/tmp/paths
xargs -0r sh -c 'find "$@" -maxdepth 0 -type f -print0' sh </tmp/paths 2>/dev/null | xargs -0r sha256sum -z
xargs -0r sh -c 'find "$@" -maxdepth 0 -type l -printf "link %l  %p\\0"' sh </tmp/paths 2>/dev/null
true`;

/**
 * Returns the differences. A writable path is data, so the server's version stays, and this deploy leaves out the files
 * that differ. The next one then treats them like any file that a container has changed.
 */
export async function compareDeliveries(project: ComposeProject, plan: MountPlan): Promise<readonly string[]> {
  const compare = async (delivery: Delivery): Promise<readonly string[]> => {
    const { mount, set, services } = delivery;
    const isSent = mount.source === '';
    const pairs = project.containers
      .filter(({ service }) => services.includes(service))
      .flatMap((container) => pairMounts(plan.specOf(container), container))
      .flatMap((pair) => (pair.kind === 'sent' || pair.kind === 'copied' ? pair : []))
      .filter((pair) => pair.mount.source === mount.source && (!isSent || pair.mount.target === mount.target));
    if (pairs.length === 0) return [];
    const found = await listFiles(project.engine, toCopies(pairs), set, isSent);
    const hidden = isSent ? mountPointsIn(mount.target, plan.specOf({ service: services[0] ?? '' })) : [];
    const differing = findDifferingFiles(set, found, isSent).filter((name) => !isWithinAny(hidden, name));
    if (differing.length === 0) return [];
    const names = namePaths(differing, folderOfVolume(mount));
    const text = `${services[0]}: these files differ, or only one side has them: ${names}`;
    if (isSent) return [text];
    const rest = without(set, new Set(differing));
    plan.revise(delivery, rest, rest.entries.length === 0 ? '' : idOfSet(rest));
    return [`${text}. That mount is writable, so the server's stay`];
  };
  return (await Promise.all([...plan.deliveries].map(compare))).flat();
}

/** The paths within a folder that the service's other mounts, secrets and configs hide. */
function mountPointsIn(folder: string, { task: { container } }: ServiceSpec): readonly string[] {
  const targets = [
    ...container.mounts.map(({ target }) => target),
    ...containerFilesOf(container).map(({ path }) => path),
  ];
  return targets.flatMap((target) => pathWithin(cleanPath(folder), target) || []);
}

/** The paths that differ from `found`, the server's content. Extra files and databases count only if `isSent`. */
export function findDifferingFiles(
  set: FileSet,
  found: ReadonlyMap<string, string>,
  isSent: boolean,
): readonly string[] {
  const isSame = (entry: SentEntry): boolean => {
    const there = found.get(entry.path);
    if (entry.kind !== 'file') return entry.kind === 'folder' || there === `link ${entry.target}`;
    return there === entry.digest || (!isSent && there !== undefined && (entry.isData ?? entry.size === 0));
  };
  const own = new Set(filePathsIn(set));
  const others = isSent ? [...found.keys()].filter((name) => !own.has(name)) : [];
  return [...set.entries.flatMap((entry) => (isSame(entry) ? [] : entry.path)), ...others].sort();
}

function without(set: FileSet, names: ReadonlySet<string>): FileSet {
  const kept = filePathsIn(set).filter((name) => !names.has(name));
  const needed = new Set([...kept, ...kept.flatMap(ancestorsOf)]);
  const entries = set.entries.filter(({ path }) => needed.has(path));
  return { ...set, entries, ...(set.untracked && { untracked: set.untracked.filter((name) => needed.has(name)) }) };
}

async function listFiles(
  engine: NodeEngine,
  places: readonly FolderCopy[],
  set: FileSet,
  listsAll: boolean,
): Promise<ReadonlyMap<string, string>> {
  const spec = {
    ...{ operationId: randomUUID(), role: 'compare', capabilities: READ_CAPABILITIES, hostUsers: true },
    command: ['sh', '-c', LIST, 'compare', listsAll ? String(2 * PROJECT_FILES_MAX) : ''],
    binds: places.map(({ source, subpath }) => ({ source, target: posix.join('/from/root', subpath) })),
  };
  const input = filePathsIn(set).map((name) => `root/${name}\0`);
  const { stdout } = await runHelper(engine, spec, { signal: new AbortController().signal, input: input.join('') });
  const matches = stdout.split('\0').flatMap((line) => [/^(.*?) {2}root(?:\/(.*))?$/s.exec(line) ?? []]);
  return new Map(matches.flatMap(([, content, name = '']) => (content === undefined ? [] : [[name, content]])));
}

/** The secrets and configs whose content the container does not have. It is read from there, wherever it came from. */
export async function compareSecrets(
  engine: NodeEngine,
  { Id }: Container,
  spec: ServiceSpec,
  files: DesiredState['files'],
): Promise<readonly string[]> {
  const compared = containerFilesOf(spec.task.container).map(async ({ kind, name, path }) => {
    const own = files.find((one) => one.kind === kind && one.spec.annotations.name === name);
    if (own === undefined || own.missingFile !== undefined) return [];
    const { message } = await engine.send({ path: `/containers/${Id}/archive`, query: { path } });
    const hash = createHash('sha256');
    if (message.statusCode !== 200) message.resume();
    else for await (const entry of readTar(message)) for await (const chunk of entry.contents) hash.update(chunk);
    const isSame = hash.digest('hex') === createHash('sha256').update(own.spec.data, 'base64').digest('hex');
    return isSame ? [] : `the ${kind} at ${path} differs`;
  });
  return (await Promise.all(compared)).flat();
}

/** SQLite keeps recent commits beside the database, so a mount of that file alone loses them with the container. */
export async function findStrayLogs(engine: NodeEngine, { Id, name, Mounts }: Container): Promise<readonly string[]> {
  const probed = Mounts.filter(({ Type, RW }) => Type === 'bind' && RW).map(async ({ Destination }) => {
    const path = `${Destination}-wal`;
    if (Mounts.some((one) => pathWithin(one.Destination, path) !== undefined)) return [];
    const { statusCode } = await engine.probe({ method: 'HEAD', path: `/containers/${Id}/archive`, query: { path } });
    if (statusCode !== 200) return [];
    return (
      `${name} has part of its database in ${path}, outside its mounts, and each new task would lose that. ` +
      'Stop it, put both files into a folder, and mount that folder on the server and in this file.'
    );
  });
  return (await Promise.all(probed)).flat();
}
