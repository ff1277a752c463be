import { link, lstat, mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import type { FetchBackupFilesRequest, FetchBackupFilesResponse, FetchedPath } from '@skep/contracts';
import { extractTree, isPlainName, writeNewFile } from '../../tar/extract-tree.ts';
import { CliError } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { describeSnapshot } from '../../output/volumes/volume-snapshots.ts';

type Responses = AsyncIterator<FetchBackupFilesResponse>;

/** `swarmctl volume restore --path`. What it fetches gets its name in the directory only when it is complete. */
export function fetchFiles(
  { backups }: Connection,
  request: FetchBackupFilesRequest,
  directory: string,
  terminal: Terminal,
): Promise<void> {
  return terminal.interruptible(async (interrupted) => {
    const over = new AbortController();
    const signal = AbortSignal.any([interrupted, over.signal]);
    try {
      const responses = backups.fetchBackupFiles(request, { signal })[Symbol.asyncIterator]();
      const { found } = await nextOf(responses);
      if (found === undefined || !isPlainName(found.name)) {
        throw new CliError('failed', 'The manager sent no name that a file can have here. Fetch another path.');
      }
      const target = path.join(directory, found.name);
      await refuseExisting(target);
      printLine(terminal.err, `Fetching from ${describeSnapshot(found.snapshot, terminal.now())}.`);
      if (found.snapshot.verified === false) warn(terminal, 'This backup has failed its verification.');
      const skippedCount = await receive(found, contentsOf(responses), target);
      if (skippedCount > 0) warn(terminal, `Devices and other special files were left out: ${skippedCount}.`);
      printLine(terminal.out, target);
    } catch (error) {
      if (interrupted.aborted) throw new CliError('failed', 'Cancelled. Nothing was written.');
      if (!(error instanceof Error && 'syscall' in error)) throw error;
      const problem = `Cannot write to ${directory}: ${error.message}. Correct that, or choose another --output.`;
      throw new CliError('failed', escapeLine(problem));
    } finally {
      over.abort();
    }
  });
}

/** Returns how many special files were left out. */
async function receive(found: FetchedPath, contents: AsyncIterable<Uint8Array>, target: string): Promise<number> {
  await mkdir(path.dirname(target), { recursive: true });
  const scratch = await mkdtemp(path.join(path.dirname(target), '.swarmctl-incomplete-'));
  const draft = path.join(scratch, 'incomplete');
  try {
    if (found.directory) {
      const skippedCount = await extractTree(contents, found, draft);
      await refuseExisting(target);
      await rename(draft, target);
      return skippedCount;
    }
    if ((await writeNewFile(draft, contents, found)) !== found.sizeBytes) throw cutOff();
    // Unlike a rename, a link never replaces a file. Some file systems have none.
    await link(draft, target).catch(async () => {
      await refuseExisting(target);
      await rename(draft, target);
    });
    return 0;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function* contentsOf(responses: Responses): AsyncGenerator<Uint8Array> {
  for (;;) {
    const { data, end } = await nextOf(responses);
    yield data;
    if (end) return;
  }
}

async function nextOf(responses: Responses): Promise<FetchBackupFilesResponse> {
  const next = await responses.next();
  if (next.done === true) throw cutOff();
  return next.value;
}

async function refuseExisting(target: string): Promise<void> {
  if ((await lstat(target).catch(() => undefined)) === undefined) return;
  const problem = `${target} already exists, and was not changed. Remove it, or choose another --output.`;
  throw new CliError('failed', escapeLine(problem));
}

function cutOff(): CliError {
  return new CliError('failed', 'The transfer was cut off, so nothing was written. Try again.');
}
