// Plans the volume for a project path that containers write to, and all mounts of that volume.
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { idOfSet } from '@skep/adapter-docker/transfer';
import {
  type FileSet,
  filesIn,
  isSystemPath,
  pathWithin,
  pinSettingOf,
  PROJECT_PATH_LABEL,
  STACK_LABEL,
  toFileSet,
  VOLUME_PIN_LABEL,
  WATCHED_BYTES_MAX,
} from '@skep/objects';
import type { Mount, ProjectMount } from '@skep/contracts';
import { planDefaultPolicy } from './default-policies.ts';
import type { MountPlan } from './mount-plan.ts';
import type { ProjectDisk } from './project-disk.ts';
import { allHaveSubpaths, type ProjectUse, type VolumeRoot } from './volume-roots.ts';
import { describeLeft, FILE_NAME, forcedIn, sizeOf, toMount } from './project-use.ts';

export async function planVolume(
  plan: MountPlan,
  disk: ProjectDisk,
  { root, users, roots }: { root: VolumeRoot; users: readonly ProjectUse[]; roots: readonly VolumeRoot[] },
  overwritten: Map<string, boolean>,
): Promise<void> {
  const top = root.isFile ? path.dirname(root.source) : root.source;
  const scan = await disk.scan(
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
  const running = plan.runningMounts().find(({ source }) => source === root.name)?.project;
  const { filesId = '', overwriteId = '' } = running ?? {};
  const pinsOnWrite = root.isFile && mayPinOnWrite(users, set, running) && canMoveTogether(plan, users, roots);
  const project = plan.projectOf(root.path, {
    filesId: set.entries.length === 0 ? filesId : idOfSet(set),
    overwriteId: forced.length === 0 ? overwriteId : randomBytes(6).toString('hex'),
    ...(pinsOnWrite && { pinsOnWrite }),
  });
  const [first] = users as [ProjectUse];
  if (set.entries.length === 0 && filesId !== '')
    plan.note(first, `${root.path} has nothing to send here, so its volume keeps the files that it has`);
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
  const isClaimed = isShared || wasClaimed || (!pinsOnWrite && users.some((use) => plan.claims(use)));
  const copies = plan.facts.volumes.find(({ name }) => name === root.name)?.copies.length ?? 0;
  const hasWriter = users.some((use) => use.pin !== false && !use.readOnly && !plan.isGlobal(use));
  // The managers pin the volume of replicas too, unless it has several copies already.
  const isPinned = isClaimed || hasPin || (hasWriter && !pinsOnWrite && copies <= 1);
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
    const kind = follows ? 'pinned' : 'per-node';
    const place = `${use.source === root.source ? 'is' : 'is in'} the ${kind} volume ${root.name}`;
    const hint =
      follows && !use.readOnly && set.entries.length > 0
        ? ' If it is only read, ":ro" frees the service from this pin.'
        : '';
    if (pinsOnWrite && !isPinned && plan.claims(use)) {
      plan.describe(use, `is sent (${sizeOf(set)}). If a container writes to it, it is pinned as ${root.name}.`);
    } else
      plan.describe(use, use === first ? `${place}${content}.${describeLeft(root.path, scan)}${hint}` : `${place}.`);
    if (use === first && set.entries.length > 0)
      plan.deliveries.push({ mount, set, forced, services: users.map(({ service }) => service) });
  }
  const whole = users.filter(({ source, isNested }) => source === root.source && !isNested);
  const obstacle = isPinned || pinsOnWrite ? undefined : 'each node has its own copy';
  planDefaultPolicy(plan, { uses: users, whole, obstacle });
}

/** Whether a file's pin can wait for the first write. An empty file or a database exists to be written, so cannot. */
function mayPinOnWrite(users: readonly ProjectUse[], set: FileSet, running: ProjectMount | undefined): boolean {
  if (users.some(({ pin, policy }) => pin !== undefined || policy)) return false;
  const [file] = filesIn(set);
  return file ? file.size > 0 && file.size <= WATCHED_BYTES_MAX && !file.isData : running?.pinsOnWrite === true;
}

/** A service that its own data or constraints hold on one node could not follow a write on another. */
function canMoveTogether(plan: MountPlan, users: readonly ProjectUse[], roots: readonly VolumeRoot[]): boolean {
  const mayBeData = ({ type, source, readOnly }: Mount): boolean => {
    if (type !== 'bind') return source !== '';
    return roots.some((root) => pathWithin(root.source, source) !== undefined) || (!readOnly && !isSystemPath(source));
  };
  const ties = users
    .flatMap((use) => (plan.isGlobal(use) ? [] : (plan.facts.specs.get(use.service)?.task ?? [])))
    .map(({ container, placement }) => {
      const sources = container.mounts.filter(mayBeData).map(({ source }) => source);
      return JSON.stringify([sources.sort(), placement?.constraints ?? []]);
    });
  return new Set(ties).size <= 1;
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
  const problem = `${use.path} is part of the volume ${root.name}, and mounting a part needs Docker Engine 26`;
  plan.refuse(use, `${problem}. Upgrade all nodes, mount all of ${root.path}, or use a folder outside it`, 'refused');
}
