// Turns the mounts of a project's files and folders into sent files and volumes.
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { idOfSet } from '@skep/adapter-docker/transfer';
import { compareText, messageOf, nameSome } from '@skep/base';
import type { HostMount } from '@skep/compose';
import type { ProjectMount } from '@skep/contracts';
import {
  ancestorsOf,
  type FileSet,
  filesIn,
  formatBytes,
  pathWithin,
  pinSettingOf,
  PROJECT_PATH_LABEL,
  type SentEntry,
  STACK_LABEL,
  toFileSet,
  VOLUME_PIN_LABEL,
} from '@skep/objects';
import type { Delivery, MountPlan } from './mount-plan.ts';
import type { ProjectDisk, Scan } from './project-disk.ts';
import { allHaveSubpaths, assignRoots, existingRoots, type ProjectUse, type VolumeRoot } from './volume-roots.ts';

const NAMED_MAX = 5;
const EMPTY_FILE = {
  kind: 'file',
  digest: 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
  size: 0,
  mode: 0o644,
} as const;
const FILE_NAME = /[^/]\.(?!d$)[a-z]\w{0,7}$|file$/;

/** `overwritten` are the paths of --overwrite. */
export function planProjectFiles(
  plan: MountPlan,
  disk: ProjectDisk,
  mounts: readonly HostMount[],
  overwritten: readonly string[],
): void {
  const attempt = (use: HostMount, work: () => unknown): void => {
    try {
      work();
    } catch (error) {
      plan.refuse(use, `cannot send ${use.path}: ${messageOf(error)}`);
    }
  };
  const { length: earlier } = plan.problems;
  for (const use of mounts) attempt(use, () => disk.check(use.source, !use.readOnly));
  if (plan.problems.length > earlier) return;
  const own = assignRoots(plan, disk, mounts);
  const roots = [
    ...new Map(
      [...existingRoots(plan), ...own.flatMap(({ root }) => root ?? [])].map((one) => [one.source, one]),
    ).values(),
  ];
  const uses = [
    ...own,
    ...own.flatMap((use) => addNested(plan, use, use.root ? roots : own.flatMap(({ root }) => root ?? []))),
  ];
  const forced = new Map(overwritten.map((one) => [one, false]));
  for (const users of Map.groupBy(uses, (use) => use.root?.name ?? use).values()) {
    const [first] = users as [ProjectUse];
    const { root } = first;
    attempt(first, () =>
      root
        ? planVolume(plan, disk, { root, users, roots }, forced)
        : planSent(plan, disk, { use: first, all: uses }, forced),
    );
  }
  for (const [one] of plan.problems.length > 0 ? [] : [...forced].filter(([, isUsed]) => !isUsed)) {
    const remedy = 'Name a file or folder that a mount sends, relative to the Compose file';
    plan.problems.push({ kind: 'invalid', message: `--overwrite ${one} matches nothing. ${remedy}.` });
  }
}

/** A folder's mount also gets the volumes of the paths inside it, unless the service mounts something else there. */
function addNested(plan: MountPlan, use: ProjectUse, roots: readonly VolumeRoot[]): readonly ProjectUse[] {
  const covering = plan.facts.specs
    .get(use.service)
    ?.task.container.mounts.filter(({ target }) => pathWithin(use.target, target));
  return [...new Set(roots)]
    .sort((a, b) => compareText(b.source, a.source))
    .flatMap((root) => {
      const inner = use.isFile ? '' : pathWithin(use.source, root.source);
      const target = path.posix.join(use.target, inner ?? '');
      if (!inner || covering?.some((one) => pathWithin(one.target, target) !== undefined)) return [];
      plan.replace(use, (mount) => [mount, { ...mount, target }]);
      // A backup that stops or pauses the service covers all of its volumes anyway.
      const policy = use.policy?.method === 'live' ? use.policy : undefined;
      return [
        { ...use, path: root.path, source: root.source, isFile: root.isFile, root, target, policy, isNested: true },
      ];
    });
}

function planSent(
  plan: MountPlan,
  disk: ProjectDisk,
  { use, all }: { use: ProjectUse; all: readonly ProjectUse[] },
  overwritten: Map<string, boolean>,
): void {
  plan.backUp(use, undefined, 'It is read-only, and sent with each deploy. Remove x-backup');
  if (use.pin === true) plan.warn(use, `x-pin is ignored, because ${use.path} is sent to any node that needs it`);
  const running = plan.runningAt(use);
  const points = mountPointsOf(plan, use, all);
  const holdsVolumes = all.some(({ root, source }) => root && pathWithin(use.source, source));
  if (disk.kindOf(use.source) === 'missing' && !holdsVolumes) {
    if (running?.source === '' && running.project?.path === use.path) {
      plan.replace(use, () => running);
      return plan.warn(use, `${use.path} does not exist here, so ${use.service} keeps what was last sent`);
    }
    if (running || !use.createsSource || FILE_NAME.test(use.path)) throw new Error('it does not exist. Check the path');
    plan.warn(use, `${use.path} does not exist, so ${use.service} gets an empty folder`);
  }
  const scan = disk.scan(use.source, false, [...points.keys()]);
  const entries = new Map<string, SentEntry>(scan.entries.map((entry) => [entry.path, entry]));
  // The engine cannot create them in a read-only folder.
  for (const [name, isFile] of points) {
    for (const folder of ancestorsOf(name))
      if (!entries.has(folder)) entries.set(folder, { path: folder, kind: 'folder' });
    const isFileHere = isFile || disk.kindOf(path.join(use.source, name)) === 'file';
    entries.set(name, isFileHere ? { path: name, ...EMPTY_FILE } : { path: name, kind: 'folder' });
  }
  const set = toFileSet(entries.values());
  const mount = toMount(use, '', plan.projectOf(use.path, { filesId: idOfSet(set) }), {
    labels: {},
    subpath: use.isFile ? path.basename(use.source) : '',
  });
  plan.replace(use, () => mount);
  plan.deliveries.push({ mount, set, services: [use.service], forced: forcedIn(plan, use, [], overwritten) });
  plan.describe(use, `is sent (${sizeOf(set)}).${describeLeft(use.path, scan)}`);
}

/** The service's other mounts below the target, and whether each is known to be a file. */
function mountPointsOf(plan: MountPlan, use: ProjectUse, all: readonly ProjectUse[]): ReadonlyMap<string, boolean> {
  const { mounts, files } = plan.specOf(use).task.container;
  const ofFiles = [
    ...(files?.secrets ?? []),
    ...(files?.configs ?? []),
    ...all.filter(({ service, isFile }) => service === use.service && isFile),
  ];
  return new Map(
    [...mounts, ...ofFiles].flatMap(({ target }, index) => {
      const inner = use.isFile ? '' : pathWithin(use.target, target);
      return inner ? [[inner, index >= mounts.length] as const] : [];
    }),
  );
}

function planVolume(
  plan: MountPlan,
  disk: ProjectDisk,
  { root, users, roots }: { root: VolumeRoot; users: readonly ProjectUse[]; roots: readonly VolumeRoot[] },
  overwritten: Map<string, boolean>,
): void {
  const top = root.isFile ? path.dirname(root.source) : root.source;
  const scan = disk.scan(
    root.source,
    true,
    roots.flatMap(({ source }) => pathWithin(root.source, source) || []),
  );
  const set = toFileSet(scan.entries);
  const forced = set.entries.length === 0 ? [] : forcedIn(plan, root, roots, overwritten);
  for (const name of forced.filter((one) => one !== '' && !set.entries.some((entry) => entry.path === one))) {
    plan.warnings.add(`--overwrite: ${root.path}/${name} is not among the sent files. It is removed if it once was.`);
  }
  // A checkout that lacks the files says nothing about them.
  const { filesId = '', overwriteId = '' } =
    plan.runningMounts().find(({ source }) => source === root.name)?.project ?? {};
  const project = plan.projectOf(root.path, {
    filesId: set.entries.length === 0 ? filesId : idOfSet(set),
    overwriteId: forced.length === 0 ? overwriteId : randomBytes(6).toString('hex'),
  });
  const [first] = users as [ProjectUse];
  if (set.entries.length === 0 && filesId !== '')
    plan.warn(first, `${root.path} has nothing to send here, so its volume keeps the files that it has`);
  if (!root.exists && disk.kindOf(root.source) === 'missing' && FILE_NAME.test(root.path)) {
    plan.warn(first, `${root.path} does not exist, and becomes a folder. If it is meant to be a file, create it`);
  }
  const content =
    set.entries.length === 0 ? (root.exists ? '' : ', and starts empty') : `, and follows the project (${sizeOf(set)})`;
  const hasPin = plan.facts.volumes.some(({ name, nodeId }) => name === root.name && nodeId !== '');
  const wasClaimed = plan.runningMounts().some((one) => one.source === root.name && pinSettingOf(one) === true);
  const sharers = new Set(
    users.filter((use) => use.pin !== false && !plan.isGlobal(use)).map(({ service }) => service),
  );
  // Services that share a folder share its data, unless they already have a copy on each node.
  const isShared = !root.isFile && sharers.size > 1 && !root.exists;
  const isClaimed = isShared || wasClaimed || users.some((use) => plan.claims(use));
  const isPinned = isClaimed || hasPin;
  for (const use of users) {
    const subpath = pathWithin(top, use.source) ?? '';
    // Without the label, a reader that is created before the writer would start on any node.
    const pin = use.pin ?? (isClaimed && !plan.claims(use) && !plan.isGlobal(use) ? true : undefined);
    const labels = {
      [STACK_LABEL]: plan.facts.stack,
      [PROJECT_PATH_LABEL]: root.path,
      ...(pin !== undefined && { [VOLUME_PIN_LABEL]: String(pin) }),
    };
    const mount = toMount(use, root.name, project, { labels, subpath });
    plan.replace(use, () => mount);
    const follows = isPinned && (pin ?? !plan.isGlobal(use));
    checkVolumeUse(plan, use, root, { follows, hasPolicy: users.some((one) => one.policy && !one.isNested) });
    const place =
      `${use.source === root.source ? 'is' : 'is in'} the ${follows ? 'pinned volume' : 'per-node volume'} ` +
      `${root.name}`;
    const hint =
      follows && !use.readOnly && set.entries.length > 0
        ? ' If it is only read, ":ro" frees the service from this pin.'
        : '';
    plan.describe(use, use === first ? `${place}${content}.${describeLeft(root.path, scan)}${hint}` : `${place}.`);
    if (use === first && set.entries.length > 0)
      plan.deliveries.push({ mount, set, forced, services: users.map(({ service }) => service) });
  }
}

/** The paths of --overwrite that lie in the source, and in no volume inside it. Marks them as used. */
function forcedIn(
  plan: MountPlan,
  { source, isFile }: Pick<VolumeRoot, 'source' | 'isFile'>,
  roots: readonly VolumeRoot[],
  overwritten: Map<string, boolean>,
): readonly string[] {
  const inner = roots.filter((one) => pathWithin(source, one.source));
  return [...overwritten.keys()].flatMap((given) => {
    const name = pathWithin(source, plan.resolve(given));
    if (name === undefined || inner.some((one) => pathWithin(one.source, plan.resolve(given)) !== undefined)) return [];
    overwritten.set(given, true);
    return [isFile ? path.basename(source) : name];
  });
}

function checkVolumeUse(
  plan: MountPlan,
  use: ProjectUse,
  root: VolumeRoot,
  { follows, hasPolicy }: Record<'follows' | 'hasPolicy', boolean>,
): void {
  if (use.source === root.source) {
    if (!use.isNested || !hasPolicy)
      plan.backUp(use, follows ? root.name : undefined, 'Each node has its own copy. Set "x-pin: true"');
    return;
  }
  plan.backUp(use, undefined, `It is part of the volume of ${root.path}. Put x-backup on a mount of that folder`);
  if (use.isFile || allHaveSubpaths(plan) || plan.runningAt(use)?.source === root.name) return;
  const problem =
    `${use.path} is part of the volume ${root.name}, and mounting a part needs Docker Engine 26 on all ` + 'nodes';
  plan.refuse(use, `${problem}. Upgrade them, mount all of ${root.path}, or use a folder outside it`, 'refused');
}

function toMount(
  { target, readOnly, isFile }: ProjectUse,
  source: string,
  project: ProjectMount,
  options: { readonly labels: Readonly<Record<string, string>>; readonly subpath: string },
): Delivery['mount'] {
  const volume = { ...options, noCopy: true, driver: '', driverOptions: {} };
  return { type: 'volume', source, target, readOnly, tmpfsSizeBytes: 0, volume, project: { ...project, isFile } };
}

function sizeOf(set: FileSet): string {
  return describeFiles(filesIn(set));
}

export function describeFiles(files: readonly { readonly size: number }[]): string {
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  return `${files.length} file${files.length === 1 ? '' : 's'}, ${formatBytes(bytes)}`;
}

function describeLeft(folder: string, { left }: Scan): string {
  const groups = [...Map.groupBy(left, ({ reason }) => reason)].map(([reason, some]) => {
    const names = some.map((one) => (one.path === '' ? `all of ${folder}` : one.path));
    return `${nameSome(names, NAMED_MAX)} (${reason})`;
  });
  return groups.length === 0 ? '' : ` Staying on this machine: ${groups.join('; ')}.`;
}
