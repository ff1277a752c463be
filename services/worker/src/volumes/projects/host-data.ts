// Checks the sources of bind mounts that are not pinned to a node, so that no task gets an empty or stale copy.
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { posix } from 'node:path';
import type { HostData, Mount } from '@skep/contracts';
import { type HelperEngine, Interruption, READ_CAPABILITIES, runHelper } from '@skep/helper-containers';
import { describeNeededCopy, HOST_DATA_REMEDY, isLocalFileSystem, isSharedFileSystem } from '@skep/objects';

const DEADLINE_MS = 20_000;
const RESOLVE_STEPS_MAX = 256;

/** Prints the path's file system, and whether it is a socket or device. */
const INSPECT_COPY = `
[ -e /data ] || exit 0
stat -f -c %T /data
[ -d /data ] || [ -f /data ] || echo special`;

/** The sources of those of a process's mounts that are files or folders on a local disk. */
export async function localPathsOf(
  pid: number,
  binds: readonly Pick<Mount, 'source' | 'target'>[],
): Promise<readonly string[]> {
  if (binds.length === 0) return [];
  const types = parseMountTypes(await fs.readFile(`/proc/${pid}/mountinfo`, 'utf8'));
  const root = `/proc/${pid}/root`;
  const paths: string[] = [];
  for (const { source, target } of binds) {
    const point = types.has(target) ? target : await resolveIn(root, target);
    // The type comes first, because reading a network file system can block for good.
    const type = types.get(point);
    if (type === undefined) throw new Error(`Cannot find the mount ${target} of process ${pid}`);
    if (!isLocalFileSystem(type)) continue;
    const found = await fs.lstat(root + point);
    if (found.isFile() || found.isDirectory()) paths.push(source);
  }
  return paths;
}

/** Follows an image's symbolic links as its container would. The kernel would resolve absolute ones on the host. */
async function resolveIn(root: string, path: string): Promise<string> {
  const names = path.split('/');
  let resolved = '/';
  for (let step = 0; names.length > 0 && step < RESOLVE_STEPS_MAX; step += 1) {
    const next = posix.join(resolved, names.shift() ?? '');
    const link = await fs.readlink(root + next).catch(() => undefined);
    if (link !== undefined) names.unshift(...posix.resolve(resolved, link).split('/'));
    resolved = link === undefined ? next : '/';
  }
  return names.length === 0 ? resolved : path;
}

/** The file system's type by mount point. See proc_pid_mountinfo(5). */
function parseMountTypes(mountinfo: string): ReadonlyMap<string, string | undefined> {
  const decode = (text = ''): string =>
    text.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
  return new Map(
    mountinfo.split('\n').map((line) => [decode(line.split(' ')[4]), line.split(' - ')[1]?.split(' ')[0]]),
  );
}

/** Throws Interruption unless this node has the data of all paths, so that the task keeps looking for a node. */
export async function requireHostData(engine: HelperEngine, data: HostData, signal: AbortSignal): Promise<void> {
  const rights = { capabilities: READ_CAPABILITIES, hostUsers: true, isUrgent: true };
  for (const source of data.paths) {
    const binds = [{ source, target: '/data', optional: true }];
    const spec = { ...rights, operationId: randomUUID(), role: 'paths', command: ['sh', '-c', INSPECT_COPY], binds };
    const { stdout } = await runHelper(engine, spec, { signal, deadlineMs: DEADLINE_MS });
    const [system = '', kind] = stdout.split('\n');
    if (isSharedFileSystem(system) || kind === 'special') continue;
    throw new Interruption(`${describeNeededCopy({ ...data, paths: [source] })}. ${HOST_DATA_REMEDY}`);
  }
}
