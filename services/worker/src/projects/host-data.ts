// A bind mount without a pin does not tie its task to a node. The task must still never swap its data for nothing.
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { posix } from 'node:path';
import type { HostData } from '@skep/contracts';
import { type HelperEngine, Interruption, READ_CAPABILITIES, runHelper } from '@skep/helper-containers';
import { isLocalFileSystem } from '@skep/objects';

/** A new file system has this folder. */
const NO_DATA = 'lost+found';
const DATA_SCRIPT = `if [ -d /data ]; then find /data -mindepth 1 -maxdepth 1 ! -name ${NO_DATA} -print -quit
elif [ -s /data ]; then echo file; fi`;
const DEADLINE_MS = 20_000;

/** Whether a process has a mount of this node's disk at `target` that is not empty. */
export async function hasLocalData(pid: number, target: string): Promise<boolean> {
  // The type comes first, because reading a network file system can block for good.
  const type = fileSystemAt(await fs.readFile(`/proc/${pid}/mountinfo`, 'utf8'), posix.resolve(target));
  if (type === undefined || !isLocalFileSystem(type)) return false;
  const path = `/proc/${pid}/root${posix.resolve(target)}`;
  const found = await fs.lstat(path);
  if (!found.isDirectory()) return found.isFile() && found.size > 0;
  for await (const { name } of await fs.opendir(path)) if (name !== NO_DATA) return true;
  return false;
}

/** See proc_pid_mountinfo(5). */
function fileSystemAt(mountinfo: string, target: string): string | undefined {
  const escaped = target.replace(/[ \t\n\\]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, '0')}`);
  const line = mountinfo.split('\n').findLast((one) => one.split(' ')[4] === escaped);
  return line?.split(' - ')[1]?.split(' ')[0];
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
    const spec = { ...rights, operationId: randomUUID(), role: 'paths', command: ['sh', '-c', DATA_SCRIPT], binds };
    if ((await runHelper(engine, spec, { signal, deadlineMs: DEADLINE_MS })).stdout !== '') continue;
    throw new Interruption(
      `${source} has data on node ${hostname}, and none on node ${engine.name}. Bring ${hostname} back, or move a ` +
        'complete copy into place. To start without the data, scale the service to 0 and back',
    );
  }
}
