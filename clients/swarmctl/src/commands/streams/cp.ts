import { lstat, mkdir, mkdtemp, rename, rm, stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import path from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Command } from 'commander';
import { create, extract } from 'tar';
import { CliError } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { RemoteEngine, rethrowAsLost } from '../../client/node-engine.ts';
import { findTaskContainer } from '../../client/running-task.ts';
import { resolveService } from '../../client/service-reference.ts';
import { writeOutput } from '../../client/interactive.ts';

/** The directory bit of a Go file mode. */
const DIRECTORY_MODE = 2 ** 31;

const EXAMPLES = `
TASK is a service (its first running task), SERVICE.SLOT, or a task ID. As with "docker cp", the source is copied into
the destination if that is a directory, and a source that ends in "/." stands for its contents. A local path of "-" is a
tar archive on standard input or output. Start a local path that contains a colon with "./".

Examples:
  swarmctl cp web.1:/var/log/nginx ./logs
  swarmctl cp ./dump.sql db:/tmp`;

/** A path in a container. */
interface Remote {
  readonly engine: RemoteEngine;
  readonly containerId: string;
  readonly path: string;
}

/** `swarmctl cp` */
export function addCp(program: Command, terminal: Terminal): void {
  const command = program
    .command('cp')
    .description('Copy files between a task and this machine')
    .argument('<source>', 'TASK:PATH or a local path')
    .argument('<destination>', 'A local path or TASK:PATH');
  addHostFlag(command).addHelpText('after', EXAMPLES);
  command.action(async (source: string, destination: string) => {
    const [from, to] = [source, destination].map((text) => /^([^./][^:/]*):(.+)$/s.exec(text));
    const [, reference, inside] = from ?? to ?? [];
    if (reference === undefined || inside === undefined || (from !== null && to !== null)) {
      throw new CliError('usage', 'Exactly one of the source and the destination must have the form TASK:PATH.');
    }
    await withConnection(addressFor(command, terminal), async (connection) => {
      const task = await resolveService(connection.control, reference, terminal, 'task');
      const { nodeId, containerId } = await findTaskContainer(connection, task);
      const remote = { engine: RemoteEngine.ofCluster(connection, nodeId), containerId, path: inside };
      await (from === null ? upload(source, remote, terminal) : download(remote, destination, terminal));
    });
  });
}

async function download(remote: Remote, destination: string, terminal: Terminal): Promise<void> {
  const isContents = remote.path.endsWith('/.');
  const source = isContents ? remote.path.slice(0, -1) : remote.path;
  const archive = await remote.engine.open({ method: 'GET', path: archivePath(remote, source) });
  if (destination === '-') {
    terminal.endOnBrokenPipe?.('succeed');
    return pipeline(archive, async (chunks: AsyncIterable<Buffer>) => {
      for await (const chunk of chunks) await writeOutput(terminal.raw().out, chunk);
    }).catch(rethrowAsLost);
  }
  const name = path.posix.basename(source);
  const isInto = (await stat(destination).catch(() => undefined))?.isDirectory() === true;
  const target = isInto && !isContents ? path.join(destination, name) : destination;
  const onwarn = (_code: string, message: string | Error): void => warn(terminal, String(message));
  // The parser replaces the bytes of a name that are not UTF-8, so one such file could overwrite another.
  const misread: string[] = [];
  const filter = (entryName: string): boolean => {
    if (entryName.includes('\ufffd')) misread.push(entryName);
    return !entryName.includes('\ufffd');
  };
  const unpack = async (place: { readonly cwd: string; readonly strip?: number }): Promise<void> => {
    await extract({ ...place, input: archive, preserveOwner: false, chmod: true, onwarn, filter });
    if (misread.length === 0) return;
    const problem = `names that are not UTF-8 were left out, such as ${JSON.stringify(misread[0])}`;
    throw new Error(`${problem}. To get them in a tar archive, use "-" as the destination`);
  };
  try {
    if (isDirectory(archive)) {
      if (!(await stat(target).catch(() => undefined))?.isDirectory()) await mkdir(target);
      return await unpack({ cwd: target, strip: 1 });
    }
    if (!isInto && destination.endsWith('/')) throw new Error('there is no such directory');
    // The destination is replaced only by a complete copy.
    const staging = await mkdtemp(path.join(path.dirname(target), '.swarmctl-cp-'));
    try {
      await unpack({ cwd: staging });
      await rename(path.join(staging, name), target);
    } finally {
      await rm(staging, { recursive: true, force: true });
    }
  } catch (cause) {
    throw new CliError('failed', `Cannot copy to "${destination}": ${(cause as Error).message}.`, { cause });
  }
}

async function upload(source: string, remote: Remote, terminal: Terminal): Promise<void> {
  const put = (directory: string, archive: Readable): Promise<unknown> =>
    remote.engine.json({ method: 'PUT', path: `${archivePath(remote, directory)}&noOverwriteDirNonDir=1`, archive });
  if (source === '-') return void (await put(remote.path, terminal.raw().input));
  const local = await lstat(source).catch((cause: Error) => {
    throw new CliError('failed', `Cannot read "${source}": ${cause.message}.`, { cause });
  });
  // The final slash follows a symbolic link to a directory.
  const present = await remote.engine.probe({ method: 'HEAD', path: archivePath(remote, `${remote.path}/`) });
  const isInto = present.statusCode === 200 && isDirectory(present);
  if (!isInto && !local.isDirectory() && remote.path.endsWith('/')) {
    throw new CliError('failed', `The container has no directory "${remote.path}". Create it first.`);
  }
  const absolute = path.resolve(source);
  const ownName = source === '.' || source.endsWith('/.') ? '.' : path.basename(absolute);
  const name = isInto ? ownName : path.posix.basename(remote.path);
  const options = { portable: true, strict: true };
  const archive = local.isDirectory()
    ? create({ ...options, cwd: absolute, prefix: name }, ['.'])
    : create({ ...options, cwd: path.dirname(absolute), onWriteEntry: (entry) => void (entry.path = name) }, [
        `./${path.basename(absolute)}`,
      ]);
  await put(isInto ? remote.path : path.posix.dirname(remote.path), Readable.from(archive, { objectMode: false }));
}

function archivePath({ containerId }: Remote, inside: string): string {
  return `/containers/${containerId}/archive?path=${encodeURIComponent(inside)}`;
}

function isDirectory({ headers }: IncomingMessage): boolean {
  const described = Buffer.from(String(headers['x-docker-container-path-stat']), 'base64').toString();
  return (JSON.parse(described) as { readonly mode: number }).mode >= DIRECTORY_MODE;
}
