// What the top-level x-backup and "x-backup: false" mean for bind mounts. They apply once the mounts are decided.
import type { HostMount } from '@skep/compose';
import { canHoldPolicy, isJob, policyAmong } from '@skep/objects';
import type { MountPlan } from './mount-plan.ts';

/** The mounts of one volume or host path. */
interface MountedData {
  readonly uses: readonly HostMount[];
  /** The mounts whose policy applies to all of the data, as opposed to mounts of a folder inside. */
  readonly whole: readonly HostMount[];
  /** Why the stack's backups cannot cover it, if so. */
  readonly obstacle: string | undefined;
}

export function planDefaultPolicy(plan: MountPlan, { uses, whole, obstacle }: MountedData): void {
  const sourceOf = (use: HostMount): string => plan.mountOf(use)?.source ?? '';
  const excluding = uses.filter(({ defaultPolicy }) => defaultPolicy?.excluded === true);
  const writers = uses.filter(({ readOnly }) => !readOnly);
  const isWholly = whole.length === 0 && writers.every((use) => excluding.includes(use));
  const exclusion = excluding.find((use) => isWholly || whole.includes(use));
  for (const use of exclusion || obstacle ? [] : excluding) {
    plan.warnOnce(
      use,
      `"x-backup: false" is ignored, because ${use.path} is part of a larger volume. ` +
        'Put it on a mount of the whole folder',
    );
  }
  if (uses.some((use) => policyAmong([plan.specOf(use)], sourceOf(use)))) {
    if (exclusion) plan.refuse(exclusion, `${exclusion.path} already has a backup policy. Remove one of them`);
    return;
  }
  const policy = (exclusion ?? uses.find((use) => !excluding.includes(use)))?.defaultPolicy;
  if (policy === undefined) return;
  if (obstacle !== undefined && exclusion === undefined) {
    const use = writers.find((one) => !excluding.includes(one));
    const remedy = 'If that is intended, set "x-backup: false"';
    return use && plan.warnOnce(use, `${use.path} is left out of the stack's backups, because ${obstacle}. ${remedy}`);
  }
  const rankOf = (use: HostMount): number => 2 * Number(isJob(plan.specOf(use).mode)) + Number(use.readOnly);
  const holder = uses
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .find((use) => canHoldPolicy(plan.specOf(use), { ...policy, volume: sourceOf(use) }));
  if (holder !== undefined) plan.addPolicy(holder, { ...policy, volume: sourceOf(holder) });
}
