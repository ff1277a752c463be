import { randomBytes, randomUUID } from 'node:crypto';
import { mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import type { Clock, DiskSpace, Logger } from '@skep/ports';

const MIB = 2 ** 20;
/** Twice what the Raft log allocates at a time. */
const PIECE_BYTES = 8 * MIB;
const PIECES_MAX = 8;
/** A piece is added only if this much, or a quarter of a small disk, stays free. */
const HEADROOM_BYTES = 256 * MIB;
const GROWTH_PERIOD_MS = 10_000;
/** Enough for the small files that a manager and its worker write when they start. */
const PROBE_BYTES = MIB;

/** Whether the error, or one of its causes, says that a disk has no blocks, inodes or quota left. */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT' || isDiskFull(error.cause);
}

/**
 * Files that only take up space, which a manager deletes to go on working on a full disk. They go one at a time and
 * only when a write has failed, because whatever filled the disk would take any space that is left free.
 */
export class DiskReserve {
  private readonly directory: string;
  private readonly space: () => Promise<DiskSpace>;

  constructor(directory: string, space: () => Promise<DiskSpace>) {
    this.directory = directory;
    this.space = space;
  }

  /** Frees one piece. False if there is none. */
  async release(): Promise<boolean> {
    const [piece] = await this.pieces();
    if (piece !== undefined) await rm(piece, { force: true });
    return piece !== undefined;
  }

  /** Frees one piece if not even small files fit. Free space does not tell: it omits root's blocks and quotas. */
  async releaseIfFull(): Promise<boolean> {
    try {
      await rm(await this.write(PROBE_BYTES));
      return false;
    } catch (error) {
      return isDiskFull(error) && (await this.release());
    }
  }

  /** Adds one piece, if one is missing and the disk has room. */
  async grow(): Promise<void> {
    const { availableBytes, totalBytes } = await this.space();
    if (availableBytes - PIECE_BYTES < Math.min(HEADROOM_BYTES, totalBytes / 4)) return;
    // A crash can leave a short piece, so the number of pieces does not tell.
    const files = await Promise.all((await this.pieces()).map((piece) => stat(piece)));
    const heldBytes = files.reduce((sum, { size }) => sum + size, 0);
    if (heldBytes >= Math.min(PIECES_MAX * PIECE_BYTES, totalBytes / 4)) return;
    await mkdir(this.directory, { recursive: true, mode: 0o700 });
    await this.write(PIECE_BYTES);
  }

  /** Builds the reserve, and restores it after use, until the signal aborts. */
  async maintain({ clock, logger }: { clock: Clock; logger: Logger }, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.grow().catch((error: unknown) => logger.warn('disk-reserve-not-restored', { error }));
      await clock.sleep(GROWTH_PERIOD_MS, signal);
    }
  }

  async remove(): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
  }

  private async pieces(): Promise<readonly string[]> {
    const names = await readdir(this.directory).catch(() => []);
    return names.map((name) => path.join(this.directory, name));
  }

  /** The bytes are random, since a file system that compresses would store zeros in no space. */
  private async write(sizeBytes: number): Promise<string> {
    const file = path.join(this.directory, randomUUID());
    const block = await promisify(randomBytes)(MIB);
    try {
      await writeFile(file, new Array<Buffer>(sizeBytes / MIB).fill(block), { mode: 0o600 });
      return file;
    } catch (error) {
      await rm(file, { force: true });
      throw error;
    }
  }
}
