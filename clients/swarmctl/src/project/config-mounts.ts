// Up to 0.5.0, --send-files stored each file of a read-only mount as a config. Services and revisions may still have
// those, and the next deploy replaces them with the project's files.
import { createHash } from 'node:crypto';
import path from 'node:path';
import type { HostMount } from '@skep/compose';
import { pathWithin } from '@skep/objects';
import type { MountPlan } from './mount-plan.ts';
import type { ProjectDisk } from './project-disk.ts';
import type { ProjectUse } from './volume-roots.ts';

const HASH_LENGTH = 8;
/** A later version of a config has a suffix, for which its name may have been cut. */
const STABLE_NAME_LENGTH = 48;

/** Whether the stack has the mount's files as such configs. */
export function runsAsConfigs({ facts }: MountPlan, use: HostMount): boolean {
  const { stack, folders, running } = facts;
  const own = running.get(use.service);
  // The service may have been renamed.
  const configs = (own ? [own] : [...running.values()]).flatMap(({ task }) => task.container.files?.configs ?? []);
  return configs.some(({ name, target }) => {
    const inner = use.readOnly && use.path !== use.source ? pathWithin(use.target, target) : undefined;
    if (inner === undefined) return false;
    return name.startsWith(stableNameOf(stack, path.relative(folders.project, path.join(use.source, inner))));
  });
}

/** Refuses to replace such configs with nothing, and warns where the container will see other files than before. */
export function checkReplacedConfigs(plan: MountPlan, disk: ProjectDisk, use: ProjectUse): void {
  if (!runsAsConfigs(plan, use)) return;
  if (disk.kindOf(use.source) === 'missing') {
    return plan.refuse(use, `cannot send ${use.path}: it does not exist. Deploy from a checkout that has it`);
  }
  const change = `${use.path} was sent as configs, and now`;
  if (use.root !== undefined) {
    plan.warn(use, `${change} shows the volume of ${use.root.path}. To have it sent whole, give it another path`);
  }
  if (!use.isFile) {
    plan.warn(use, `${change} hides what the image has in ${use.target}. If that is needed, mount each file instead`);
  }
}

/** How the name of a file's config starts. `file` is relative to the project. */
function stableNameOf(stack: string, file: string): string {
  const hash = createHash('sha256').update(`${stack}/${file}`).digest('hex').slice(0, HASH_LENGTH);
  return `${stack}_${path.basename(file).replace(/[^\w.-]/g, '_')}-${hash}`.slice(0, STABLE_NAME_LENGTH);
}
