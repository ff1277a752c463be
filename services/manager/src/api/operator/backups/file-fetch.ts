import { posix } from 'node:path';
import { hasRole } from '@skep/access';
import type { BackupsMethods, FetchBackupFilesResponse, FetchedPath, VolumeSnapshot } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { shortSnapshotId } from '@skep/objects';
import { RpcError, type RpcHandlers, type StreamOutput } from '@skep/ports';
import { outputOf, type Reader } from '../../../volumes/backups/restic/streamed-output.ts';
import { repositoryOf } from '../../../volumes/backups/restic/repository.ts';
import { Restic } from '../../../volumes/backups/restic/restic.ts';
import { DATA_PATH } from '../../../volumes/backups/restic/restic-scripts.ts';
import { DUMP_FILE } from '../../../volumes/backups/restic/snapshot-writer.ts';
import { withVerdict } from '../../../volumes/backups/verdicts/verification-status.ts';
import { Interruption, OperationFailure } from '../../../volumes/local-volumes/operation-errors.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { deny } from '../base/errors.ts';
import type { StoreAccess } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { resolvePin } from '../local-volumes/resolve-pin.ts';
import { nodeFilesDenial } from './backup-plan.ts';
import { enginesFor, type RepositoryQueries } from './repository-queries.ts';
import { resolveSnapshot } from './restore-plan.ts';

/** Limits concurrent fetches, because each runs a container for as long as its client reads. Admins are exempt. */
const FETCHES_MAX = 4;
const PATH_LENGTH_MAX = 4_096;
const LISTING_LINE_LENGTH_MAX = 1024 * 1024;
const MESSAGE_BYTES_MAX = 256 * 1024;
const NO_DATA = new Uint8Array();

/** Serves FetchBackupFiles. */
export function fileFetcher(
  access: StoreAccess,
  { guard, pool, random }: ControlDependencies & VolumeDataDependencies,
  queries: RepositoryQueries,
): RpcHandlers<BackupsMethods>['fetchBackupFiles'] {
  let runningCount = 0;
  return async ({ name, snapshot: reference, path }, context, out) => {
    const { signal } = context;
    const view = await access.read(context);
    const principal = guard.principalOf(context);
    if (name === '') throw new RpcError('invalid-argument', 'No volume was specified. Give its name.');
    const relative = parseVolumePath(path);
    const pin = view.get('pin', name) && resolvePin(view, principal, name);
    deny(pin && nodeFilesDenial(view, principal, pin));
    if (runningCount >= FETCHES_MAX && !hasRole(principal, 'admin')) {
      throw new RpcError(
        'resource-exhausted',
        `${FETCHES_MAX} fetches are running, which is the limit. Try again later.`,
      );
    }
    runningCount += 1;
    try {
      const find = async (): Promise<{ readonly reader: Restic; readonly found: FetchedPath }> => {
        const { snapshots, engine } = await queries.list(name, enginesFor(pool, pin), signal);
        const snapshot = resolveSnapshot(
          view,
          principal,
          { name, snapshot: reference, node: '', source: '' },
          snapshots,
        );
        const restic = (): Restic => new Restic(engine, repositoryOf(view), random.objectId(), { signal });
        return { found: await findPath(restic(), withVerdict(view, snapshot), relative, signal), reader: restic() };
      };
      const { reader, found } = await find().catch((error: unknown) => {
        if (error instanceof Interruption) return find();
        throw error;
      });
      await sendContents(reader, found, out, signal);
    } catch (error) {
      if (error instanceof OperationFailure) throw new RpcError('failed-precondition', error.message);
      if (!(error instanceof Interruption || error instanceof DockerError)) throw error;
      throw new RpcError('failed-precondition', `Cannot read the backup: ${error.message}. Try again.`);
    } finally {
      runningCount -= 1;
    }
  };
}

/** The path below the volume's root, or empty for the root. */
export function parseVolumePath(path: string): string {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  if (path !== '' && path.length <= PATH_LENGTH_MAX && !path.includes('\0') && !parts.includes('..')) {
    return parts.join('/');
  }
  throw new RpcError('invalid-argument', 'Invalid path. Give a path inside the volume, without "..", or "/" for all.');
}

/** Throws RpcError unless the snapshot has a file or a directory at the path, and Interruption if it is gone. */
export async function findPath(
  restic: Reader,
  snapshot: VolumeSnapshot,
  relative: string,
  signal: AbortSignal,
): Promise<FetchedPath> {
  const isDump = snapshot.method === 'dump';
  const path = isDump ? `/${relative || DUMP_FILE}` : posix.join(DATA_PATH, relative);
  const name = path === DATA_PATH ? snapshot.volume : posix.basename(path);
  const subject = `backup ${shortSnapshotId(snapshot.id)} of volume "${snapshot.volume}"`;
  const decoder = new TextDecoder();
  let rest = '';
  let isListed = false;
  // restic lists a directory before its entries, which need not be read.
  for await (const chunk of outputOf(restic, ['ls', '--json', '--no-lock', snapshot.id, path], signal)) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = (lines.pop() ?? '').slice(0, LISTING_LINE_LENGTH_MAX);
    isListed ||= lines.length > 0;
    const entry = lines.map(parseEntry).find((one) => one['path'] === path);
    if (entry === undefined) continue;
    const { type, mode, mtime, size } = entry;
    if (type !== 'file' && type !== 'dir') {
      const what = type === 'symlink' ? 'a symbolic link' : 'a special file';
      throw new RpcError('failed-precondition', `"${relative}" is ${what} in the ${subject}. Fetch its directory.`);
    }
    return {
      snapshot,
      path: path.slice(1),
      name,
      directory: type === 'dir',
      mode: Number(mode) & 0o777,
      modifiedAtMs: Date.parse(String(mtime)) || snapshot.takenAtMs,
      sizeBytes: type === 'file' && typeof size === 'number' ? size : 0,
    };
  }
  // restic succeeds without output for an ID that is gone, as it is when a new backup gets its tags.
  if (!isListed) throw new Interruption(`the ${subject} was renamed or removed meanwhile`);
  const remedy = isDump
    ? `It is a dump, whose only file is "${DUMP_FILE}".`
    : "Give the path from the volume's root, without the place where it is mounted, or choose another backup.";
  throw new RpcError('not-found', `The ${subject} has no "${relative}". ${remedy}`);
}

/** The last message is sent only when restic has given everything. */
export async function sendContents(
  restic: Reader,
  found: FetchedPath,
  out: StreamOutput<FetchBackupFilesResponse>,
  signal: AbortSignal,
): Promise<void> {
  await out.write({ found, data: NO_DATA, end: false });
  for await (const chunk of outputOf(restic, ['dump', '--no-lock', found.snapshot.id, `/${found.path}`], signal)) {
    for (let at = 0; at < chunk.length; at += MESSAGE_BYTES_MAX) {
      await out.write({ data: chunk.subarray(at, at + MESSAGE_BYTES_MAX), end: false });
    }
  }
  await out.write({ data: NO_DATA, end: true });
}

function parseEntry(line: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(line) as object) };
  } catch {
    return {};
  }
}
