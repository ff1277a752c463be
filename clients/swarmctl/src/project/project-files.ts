// Turns the mounts of a project's files and folders into sent files and volumes.
import path from 'node:path';
import { compareText, messageOf } from '@skep/base';
import type { HostMount } from '@skep/compose';
import { pathWithin } from '@skep/objects';
import { checkReplacedConfigs } from './config-mounts.ts';
import type { MountPlan } from './mount-plan.ts';
import type { ProjectDisk } from './project-disk.ts';
import { assignRoots, existingRoots, type ProjectUse, type VolumeRoot } from './volume-roots.ts';
import { planSent } from './sent-mounts.ts';
import { planVolume } from './volume-mounts.ts';

/** `overwritten` are the paths of --overwrite. */
export async function planProjectFiles(
  plan: MountPlan,
  disk: ProjectDisk,
  mounts: readonly HostMount[],
  overwritten: readonly string[],
): Promise<void> {
  const refuse = (use: HostMount) => (error: unknown) =>
    plan.refuse(use, `cannot send ${use.path}: ${messageOf(error)}`);
  const { length: earlier } = plan.problems;
  for (const use of mounts) await disk.check(use.source, !use.readOnly).catch(refuse(use));
  if (plan.problems.length > earlier) return;
  const own = await assignRoots(plan, disk, mounts);
  for (const use of own) checkReplacedConfigs(plan, disk, use);
  if (plan.problems.length > earlier) return;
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
    const planned = root
      ? planVolume(plan, disk, { root, users, roots }, forced)
      : planSent(plan, disk, { use: first, all: uses }, forced);
    await planned.catch(refuse(first));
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
