import { createHash, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { appenderTo, requireRoom } from './disk-room.ts';
import { hexOf } from './image-offer.ts';

/** The limits for layers that no transfer is using. */
const IDLE_MS_MAX = 60 * 60_000;
const IDLE_BYTES_MAX = 8 * 1024 ** 3;

/** The layers that have arrived and are not in the engine yet. Each is a file that is named after its digest. */
export class StagingArea {
  private readonly directory: string;
  /** The names of the files that each transfer uses. */
  private readonly uses = new Set<ReadonlySet<string>>();

  constructor(directory: string) {
    this.directory = directory;
  }

  pathOf(digest: string): string {
    return join(this.directory, hexOf(digest));
  }

  /** Undefined if the layer is not here. */
  async sizeOf(digest: string): Promise<number | undefined> {
    return (await stat(this.pathOf(digest)).catch(() => undefined))?.size;
  }

  /** Keeps these layers from being removed until the result is disposed of. */
  hold(digests: readonly string[]): Disposable {
    return this.holdFiles(digests.map(hexOf));
  }

  /** Throws TransferError if the disk has no room, even without the idle layers. */
  async makeRoom(sizeBytes: number): Promise<void> {
    const { directory } = this;
    await mkdir(directory, { recursive: true, mode: 0o700 });
    await requireRoom(directory, sizeBytes).catch(async () => {
      await this.sweep(Date.now(), 0);
      await requireRoom(directory, sizeBytes);
    });
  }

  /** False, with nothing kept, if the data does not have the digest. */
  async add(digest: string, data: AsyncIterable<Uint8Array>): Promise<boolean> {
    const name = `${randomUUID()}.part`;
    const path = join(this.directory, name);
    using _held = this.holdFiles([name]);
    try {
      await using file = await open(path, 'ax', 0o600);
      const [hash, append] = [createHash('sha256'), appenderTo(file, this.directory)];
      for await (const piece of data) {
        const written = append(piece);
        hash.update(piece);
        await written;
      }
      if (hash.digest('hex') !== hexOf(digest)) return false;
      await rename(path, this.pathOf(digest));
      return true;
    } finally {
      await rm(path, { force: true });
    }
  }

  /** Removes those of the layers that no transfer holds. */
  async discard(digests: readonly string[]): Promise<void> {
    for (const digest of digests) await this.removeUnlessHeld(hexOf(digest));
  }

  /** Removes those of the layers that have changed since they arrived, as they can in a power failure. */
  async dropDamaged(digests: readonly string[]): Promise<void> {
    for (const digest of digests) {
      if ((await this.sizeOf(digest)) === undefined) continue;
      const hash = createHash('sha256');
      for await (const chunk of createReadStream(this.pathOf(digest)) as AsyncIterable<Buffer>) hash.update(chunk);
      if (hash.digest('hex') !== hexOf(digest)) await rm(this.pathOf(digest), { force: true });
    }
  }

  /** Enforces the limits. The newest layers are kept. */
  async sweep(nowMs: number, idleBytesMax = IDLE_BYTES_MAX): Promise<void> {
    const files = [];
    for (const name of await readdir(this.directory).catch(() => [])) {
      const stats = this.isHeld(name) ? undefined : await stat(join(this.directory, name)).catch(() => undefined);
      if (stats !== undefined) files.push({ name, sizeBytes: stats.size, ageMs: nowMs - stats.mtimeMs });
    }
    let keptBytes = 0;
    for (const { name, sizeBytes, ageMs } of files.sort((a, b) => a.ageMs - b.ageMs)) {
      const isKept = !name.endsWith('.part') && Math.abs(ageMs) < IDLE_MS_MAX && keptBytes + sizeBytes <= idleBytesMax;
      if (isKept) keptBytes += sizeBytes;
      else await this.removeUnlessHeld(name);
    }
  }

  private holdFiles(names: readonly string[]): Disposable {
    const use = new Set(names);
    this.uses.add(use);
    return { [Symbol.dispose]: () => void this.uses.delete(use) };
  }

  private isHeld(name: string): boolean {
    return [...this.uses].some((use) => use.has(name));
  }

  private async removeUnlessHeld(name: string): Promise<void> {
    if (!this.isHeld(name)) await rm(join(this.directory, name), { force: true });
  }
}
