// A bind mount without a pin does not tie its task to a node. The task must still never swap its data for nothing.
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs/promises';
import type { HostData } from '@skep/contracts';
import { type HelperEngine, Interruption, READ_CAPABILITIES, runHelper } from '@skep/helper-containers';
import { isLocalFileSystem, VOLUME_PIN_LABEL } from '@skep/objects';

/** Folders and empty files are no data: users and engines create them on every node. */
const FIND_DATA = '[ ! -e /data ] || find /data -type f -size +0c -print -quit';
/** A tree with more entries counts as data. */
const ENTRIES_MAX = 200;
const DEADLINE_MS = 20_000;

/** Whether a process's mount has a file that is not empty. Undefined unless it is a file or folder on a local disk. */
export async function hasLocalData(pid: number, target: string): Promise<boolean | undefined> {
  // The type comes first, because reading a network file system can block for good.
  const types = parseMountTypes(await fs.readFile(`/proc/${pid}/mountinfo`, 'utf8'));
  const type = types.get(target);
  if (type === undefined || !isLocalFileSystem(type)) return undefined;
  const paths = [target];
  for (const path of paths) {
    const found = await fs.lstat(`/proc/${pid}/root${path}`);
    if (found.isFile() && found.size > 0) return true;
    if (path === target && !found.isFile() && !found.isDirectory()) return undefined;
    if (!found.isDirectory()) continue;
    for await (const { name } of await fs.opendir(`/proc/${pid}/root${path}`)) {
      if (!types.has(`${path}/${name}`) && paths.push(`${path}/${name}`) > ENTRIES_MAX) return true;
    }
  }
  return false;
}

/** The file system's type by mount point. See proc_pid_mountinfo(5). */
function parseMountTypes(mountinfo: string): ReadonlyMap<string, string | undefined> {
  const decode = (text = ''): string =>
    text.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
  return new Map(
    mountinfo.split('\n').map((line) => [decode(line.split(' ')[4]), line.split(' - ')[1]?.split(' ')[0]]),
  );
}

/** Throws Interruption if one of the paths is empty on this node, so that the task keeps looking for a node. */
export async function requireHostData(
  engine: HelperEngine,
  { hostname, paths }: HostData,
  signal: AbortSignal,
): Promise<void> {
  for (const source of paths) {
    const binds = [{ source, target: '/data', optional: true }];
    const rights = { capabilities: READ_CAPABILITIES, hostUsers: true, isUrgent: true };
    const spec = { ...rights, operationId: randomUUID(), role: 'paths', command: ['sh', '-c', FIND_DATA], binds };
    if ((await runHelper(engine, spec, { signal, deadlineMs: DEADLINE_MS })).stdout !== '') continue;
    throw new Interruption(
      `${source} was last used on node ${hostname}, and has no data on node ${engine.name}. Make ${hostname} ` +
        'available, or move a complete copy into place. To start empty, give the service the label ' +
        `${VOLUME_PIN_LABEL}=false, and allow it a minute`,
    );
  }
}
