// Plans the mount of a read-only project path, whose files can be sent to any node.
import path from 'node:path';
import { idOfSet } from '@skep/adapter-docker/transfer';
import { ancestorsOf, pathWithin, type SentEntry, toFileSet } from '@skep/objects';
import type { MountPlan } from './mount-plan.ts';
import type { ProjectDisk } from './project-disk.ts';
import type { ProjectUse } from './volume-roots.ts';
import { describeLeft, FILE_NAME, forcedIn, sizeOf, toMount } from './project-use.ts';

const EMPTY_FILE = {
  kind: 'file',
  digest: 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
  size: 0,
  mode: 0o644,
} as const;

export async function planSent(
  plan: MountPlan,
  disk: ProjectDisk,
  { use, all }: { use: ProjectUse; all: readonly ProjectUse[] },
  overwritten: Map<string, boolean>,
): Promise<void> {
  plan.backUp(use, undefined, 'It is read-only, and sent with each deploy. Remove x-backup');
  if (use.pin === true)
    plan.warnOnce(use, `x-pin is ignored, because ${use.path} is sent to any node that needs it. Remove x-pin`);
  const running = plan.runningAt(use);
  const points = mountPointsOf(plan, use, all);
  const holdsVolumes = all.some(({ root, source }) => root && pathWithin(use.source, source));
  if (disk.kindOf(use.source) === 'missing' && !holdsVolumes) {
    if (running?.source === '' && running.project?.path === use.path) {
      plan.replace(use, () => running);
      return plan.note(use, `${use.path} does not exist here, so it keeps what was last sent`);
    }
    if (running || !use.createsSource || FILE_NAME.test(use.path)) throw new Error('it does not exist. Check the path');
    plan.warn(use, `${use.path} does not exist, so ${use.service} gets an empty folder`);
  }
  const scan = await disk.scan(use.source, false, [...points.keys()]);
  const entries = new Map<string, SentEntry>(scan.entries.map((entry) => [entry.path, entry]));
  // Mount points are added to the sent files, because the engine cannot create them in a read-only folder.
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
