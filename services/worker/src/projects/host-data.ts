// A bind mount without a pin does not tie its task to a node. The task must still never get an empty or stale copy.
import { createHash, randomUUID } from 'node:crypto';
import * as fs from 'node:fs/promises';
import type { HostData } from '@skep/contracts';
import { type HelperEngine, Interruption, READ_CAPABILITIES, runHelper } from '@skep/helper-containers';
import { describeHostPath, isLocalFileSystem, isSharedFileSystem, VOLUME_PIN_LABEL } from '@skep/objects';

/** A larger tree is not compared. */
const ENTRIES_MAX = 200;
const BYTES_MAX = 16 * 1024 * 1024;
/** Where programs keep state, which some write only as they stop. */
const STATE_PATH = /^\/var\/lib\/|\/(data|db)(\/|$)|\.(db|sqlite3?|rdb|aof)$/;
const DEADLINE_MS = 20_000;

/**
 * Prints the copy's file system, its kind and what `digestOf` gives for it. Folders and empty files are no data: users
 * and engines create them on every node.
 */
const INSPECT_COPY = `
[ -e /data ] || exit 0
stat -f -c %T /data
if [ ! -d /data ] && [ ! -f /data ]; then echo special
elif [ -n "$(find /data -type f -size +0c -print -quit)" ]; then echo filled; else echo empty; fi
[ -z "$1" ] || find /data -xdev -type f -size +0c '(' -size +${BYTES_MAX}c -print -o -exec sha256sum {} + ')' |
  head -n ${ENTRIES_MAX + 1} | sort | sha256sum`;

/** What a container has at a mount's target. */
export interface MountedTree {
  /** The target, as the worker reaches it. */
  readonly root: string;
  /** Sizes by the rest of the path. Empty if no copy can stand in for the tree. */
  readonly files: ReadonlyMap<string, number>;
  readonly changedAtMs: number;
}

/** Undefined unless the process's mount is a file or folder on a local disk. */
export async function scanMount(pid: number, target: string): Promise<MountedTree | undefined> {
  // The type comes first, because reading a network file system can block for good.
  const types = parseMountTypes(await fs.readFile(`/proc/${pid}/mountinfo`, 'utf8'));
  const type = types.get(target);
  if (type === undefined || !isLocalFileSystem(type)) return undefined;
  const root = `/proc/${pid}/root${target}`;
  const unique: MountedTree = { root, files: new Map(), changedAtMs: 0 };
  const files = new Map<string, number>();
  let [changedAtMs, bytes] = [0, 0];
  const paths = [''];
  for (const path of paths) {
    const found = path === '' ? await fs.lstat(root) : await fs.lstat(root + path).catch(() => undefined);
    if (found === undefined) return unique;
    if (path === '' && !found.isFile() && !found.isDirectory()) return undefined;
    changedAtMs = Math.max(changedAtMs, found.ctimeMs);
    bytes += found.size;
    if (bytes > BYTES_MAX || STATE_PATH.test(target + path)) return unique;
    if (found.isFile() && found.size > 0) files.set(path, found.size);
    if (!found.isDirectory()) continue;
    for await (const { name } of await fs.opendir(root + path)) {
      if (!types.has(`${target}${path}/${name}`) && paths.push(`${path}/${name}`) > ENTRIES_MAX) return unique;
    }
  }
  return { root, files, changedAtMs };
}

/** The digest of the files' names and contents. */
export async function digestOf({ root, files }: MountedTree): Promise<string> {
  const hash = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex');
  const lines: string[] = [];
  for (const [path, size] of files) {
    // The container may have swapped the file for a link or a FIFO since the scan.
    const file = await fs.open(root + path, fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK);
    const { buffer } = await file.read(Buffer.alloc(size), 0, size, 0).finally(() => file.close());
    lines.push(`${hash(buffer)}  /data${path}\n`);
  }
  return hash(lines.sort().join(''));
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
  for (const source of data.paths) {
    const copy = await inspectCopy(engine, source, data.digests[source], signal);
    if (copy.isShared || (data.isMoved ? copy.hasData : copy.isIdentical)) continue;
    const remedy = data.isMoved ? 'Copy the files' : `Make ${data.hostname} available`;
    throw new Interruption(
      `${describeHostPath(data, source)}. ${remedy}. To start with whatever another node has, give the service the ` +
        `label ${VOLUME_PIN_LABEL}=false`,
    );
  }
}

/** What this node has at a path, compared with the `wanted` digest. A socket or device counts as shared. */
export async function inspectCopy(
  engine: HelperEngine,
  source: string,
  wanted: string | undefined,
  signal: AbortSignal,
): Promise<Record<'isShared' | 'hasData' | 'isIdentical', boolean>> {
  const binds = [{ source, target: '/data', optional: true }];
  const rights = { capabilities: READ_CAPABILITIES, hostUsers: true, isUrgent: true };
  const command = ['sh', '-c', INSPECT_COPY, 'copy', wanted ? 'compare' : ''];
  const spec = { ...rights, operationId: randomUUID(), role: 'paths', command, binds };
  const { stdout } = await runHelper(engine, spec, { signal, deadlineMs: DEADLINE_MS });
  const [system = '', kind, digest] = stdout.split('\n');
  return {
    isShared: isSharedFileSystem(system) || kind === 'special',
    hasData: kind === 'filled',
    isIdentical: digest === `${wanted}  -`,
  };
}
