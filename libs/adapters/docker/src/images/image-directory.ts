import type { StatsFs } from 'node:fs';
import { access, readdir, readFile, readlink, statfs } from 'node:fs/promises';
import { EngineError } from '@skep/ports';
import type { InfoJson } from '../api/engine-json.ts';
import { usesContainerdStore } from '../api/engine-traits.ts';

/** containerd keeps this file open, below its root directory. */
const CONTAINERD_DATABASE = '/io.containerd.metadata.v1.bolt/meta.db';
/** Engines below API 1.46 do not report containerd's socket. Unless they run their own containerd, it is this one. */
const CONTAINERD_SOCKET = '/run/containerd/containerd.sock';

interface Daemon {
  /** /proc/PID. */
  readonly directory: string;
  /** What its file descriptors refer to: paths as it sees them, and "socket:[INODE]". */
  readonly openFiles: readonly string[];
}

/** The file system that holds an engine's images. */
export class ImageDisk {
  /** Kept while it works, because finding it reads all of /proc. */
  private directory: string | undefined;

  /** Calls `info` only if the directory has to be found. Rejects with EngineError. */
  async stat(info: () => Promise<InfoJson>): Promise<StatsFs> {
    // The path contains the daemon's PID, so it ends with a restart of the engine.
    const known = this.directory === undefined ? undefined : await statfs(this.directory).catch(() => undefined);
    if (known !== undefined) return known;
    const directory = await findImageDirectory(await info());
    this.directory = directory;
    return await statfs(directory).catch((cause: Error) => {
      const message = `cannot read the usage of the engine's disk at "${directory}": ${cause.message}`;
      throw new EngineError('failed', message, 'terminal', { cause });
    });
  }
}

/**
 * A path by which this process reaches the directory that holds an engine's images. It leads through /proc/PID/root of
 * the daemon that owns them, because a worker in a container or a sandbox does not see that directory itself.
 */
async function findImageDirectory(info: InfoJson): Promise<string> {
  const usesContainerd = usesContainerdStore(info);
  const root = usesContainerd ? await findContainerdRoot(info) : await findEngineRoot(info);
  // The layers are often on a file system of their own.
  const layers = `${root}/${usesContainerd ? 'io.containerd.snapshotter.v1.' : ''}${info.Driver ?? ''}`;
  return await access(layers).then(
    () => layers,
    () => root,
  );
}

/** Reads from the engine's data directory by its own path, or else through the daemon's process. */
export function readBelowEngineRoot<T>(info: InfoJson, read: (root: string) => Promise<T>): Promise<T> {
  return read(info.DockerRootDir ?? '').catch(async () => read(await findEngineRoot(info)));
}

/** The engine's data directory, as this process reaches it. */
async function findEngineRoot(info: InfoJson): Promise<string> {
  const engine = (await findDaemons('dockerd')).find((daemon) => worksBelow(daemon, info));
  return `${engine === undefined ? '' : `${engine.directory}/root`}${info.DockerRootDir ?? ''}`;
}

/** The API does not report containerd's root. A machine may run several containerds, such as Kubernetes' own. */
async function findContainerdRoot(info: InfoJson): Promise<string> {
  const socket = info.Containerd?.Address ?? CONTAINERD_SOCKET;
  const daemons = await findDaemons('containerd');
  const listens = await Promise.all(daemons.map((daemon) => listensOn(daemon, socket)));
  const containerd = daemons.find((daemon) => worksBelow(daemon, info)) ?? daemons[listens.indexOf(true)];
  const database = containerd?.openFiles.find((file) => file.endsWith(CONTAINERD_DATABASE));
  if (containerd !== undefined && database !== undefined) {
    return `${containerd.directory}/root${database.slice(0, -CONTAINERD_DATABASE.length)}`;
  }
  const message =
    `cannot find the disk that holds the engine's images: no containerd process is seen listening on ${socket}. ` +
    "Run the worker in the machine's PID namespace, with CAP_SYS_PTRACE.";
  throw new EngineError('failed', message, 'terminal');
}

/** Whether it has a file open in the engine's data directory, as the engine and a containerd that it started have. */
function worksBelow(daemon: Daemon, info: InfoJson): boolean {
  return daemon.openFiles.some((file) => file.startsWith(`${info.DockerRootDir}/`));
}

async function listensOn(daemon: Daemon, socket: string): Promise<boolean> {
  const table = await readFile(`${daemon.directory}/net/unix`, 'utf8').catch(() => '');
  const inRun = (path: string): string => path.replace(/^\/var\/run\//, '/run/');
  return table.split('\n').some((line) => {
    // The last two columns are the inode and the path (proc_net(5)).
    const [, inode, path = ''] = / (\d+) (\/.*)$/.exec(line) ?? [];
    return inRun(path) === inRun(socket) && daemon.openFiles.includes(`socket:[${inode}]`);
  });
}

/** The processes of this name. One that ends meanwhile, or that may not be inspected, has no open files. */
async function findDaemons(name: string): Promise<Daemon[]> {
  const daemons: Daemon[] = [];
  for (const pid of (await readdir('/proc')).filter((entry) => /^\d+$/.test(entry))) {
    const directory = `/proc/${pid}`;
    if ((await readFile(`${directory}/comm`, 'utf8').catch(() => '')) !== `${name}\n`) continue;
    const descriptors = await readdir(`${directory}/fd`).catch(() => []);
    const links = descriptors.map((descriptor) => readlink(`${directory}/fd/${descriptor}`).catch(() => ''));
    daemons.push({ directory, openFiles: await Promise.all(links) });
  }
  return daemons;
}
