import type { SeededRandom } from '@skep/base';

/** A disk writes sectors as a whole; between two syncs it writes them in any order. */
const SECTOR_BYTES = 512;
const UNWRITTEN_SECTOR = Buffer.alloc(SECTOR_BYTES);

/** Sectors by number, with what they held before they were written. */
type Before = Map<number, Buffer>;

/**
 * The contents of a simulated file: what a reader sees, and what of it may be gone when the power fails.
 */
export class SimFile {
  private bytes = Buffer.alloc(0);
  private size = 0;
  private durableSize = 0;
  /** Nothing but zeros was ever held from here on. */
  private writtenSize = 0;
  /** Written since the last sync began. */
  private dirty: Before = new Map();
  /** Handed to a sync that has not ended. */
  private syncing: Before[] = [];
  /** A sync of these has failed: they read well, no sync writes them any more, and a power cut takes them. */
  private readonly lost: Before = new Map();

  get sizeBytes(): number {
    return this.size;
  }

  read(position: number, length: number): Buffer {
    return this.copyOf(position, Math.min(this.size, position + length));
  }

  write(position: number, data: Uint8Array): void {
    const end = position + data.length;
    this.reserve(end);
    this.keepBefore(position, end);
    this.bytes.set(data, position);
    this.size = Math.max(this.size, end);
    this.writtenSize = Math.max(this.writtenSize, end);
  }

  truncate(size: number): void {
    this.reserve(size);
    this.keepBefore(Math.min(size, this.size), Math.max(size, this.size));
    this.bytes.fill(0, Math.min(size, this.size), Math.max(size, this.size));
    this.size = size;
  }

  /** Returns what endSync or loseSync is to be called with. */
  beginSync(): { readonly sectors: Before; readonly size: number } {
    const sectors = this.dirty;
    this.dirty = new Map();
    this.syncing.push(sectors);
    return { sectors, size: this.size };
  }

  endSync({ sectors, size }: { readonly sectors: Before; readonly size: number }): void {
    this.takeSyncing(sectors);
    this.durableSize = size;
  }

  /** Some of it got to the disk. The rest never will, though it still reads well. */
  loseSync({ sectors, size }: { readonly sectors: Before; readonly size: number }, random: SeededRandom): void {
    for (const set of this.takeSyncing(sectors)) {
      for (const [sector, before] of set) {
        if (random.chance(0.5) && !this.lost.has(sector)) this.lost.set(sector, before);
      }
    }
    if (random.chance(0.5)) this.durableSize = size;
  }

  /**
   * A sync covers all that was written before it began, also what a process wrote that died before its own sync ended.
   */
  private takeSyncing(sectors: Before): Before[] {
    return this.syncing.splice(0, this.syncing.indexOf(sectors) + 1);
  }

  /** The power is gone. Returns whether anything is damaged besides being absent. */
  tear(random: SeededRandom, flipChance: number): boolean {
    if (this.isDurable) return false;
    let isDamaged = false;
    // The newest writes first, so that older contents come out on top.
    for (const sectors of [this.dirty, ...this.syncing.toReversed()]) {
      for (const [sector, before] of sectors) {
        if (random.chance(0.5)) before.copy(this.bytes, sector * SECTOR_BYTES);
        else if (flipChance > 0 && random.chance(flipChance)) {
          isDamaged = true;
          this.flip(sector, random);
        }
      }
    }
    for (const [sector, before] of this.lost) before.copy(this.bytes, sector * SECTOR_BYTES);
    if (this.size !== this.durableSize && random.chance(0.5)) {
      const size = this.durableSize;
      if (size < this.size) this.bytes.fill(0, size, this.size);
      this.size = size;
    }
    this.durableSize = this.size;
    this.dirty = new Map();
    this.syncing = [];
    this.lost.clear();
    return isDamaged;
  }

  private get isDurable(): boolean {
    return this.size === this.durableSize && this.dirty.size + this.syncing.length + this.lost.size === 0;
  }

  private copyOf(start: number, end: number): Buffer {
    const copy = Buffer.allocUnsafe(Math.max(0, end - start));
    if (copy.length > 0) this.bytes.copy(copy, 0, start, end);
    return copy;
  }

  private flip(sector: number, random: SeededRandom): void {
    const count = random.nextInt(1, 4);
    this.writtenSize = Math.max(this.writtenSize, (sector + 1) * SECTOR_BYTES);
    for (let bit = 0; bit < count; bit++) {
      const at = sector * SECTOR_BYTES + random.nextInt(0, SECTOR_BYTES);
      this.bytes[at] = (this.bytes[at] ?? 0) ^ (1 << random.nextInt(0, 8));
    }
  }

  private reserve(size: number): void {
    const whole = Math.ceil(size / SECTOR_BYTES) * SECTOR_BYTES;
    if (whole <= this.bytes.length) return;
    // From Node's pool: memory of its own for each of the many small files is what the collector would be busy with.
    const larger = Buffer.allocUnsafe(Math.max(whole, 2 * this.bytes.length));
    larger.set(this.bytes);
    this.bytes = larger.fill(0, this.bytes.length);
  }

  private keepBefore(start: number, end: number): void {
    const last = Math.ceil(end / SECTOR_BYTES);
    for (let sector = Math.floor(start / SECTOR_BYTES); sector < last; sector++) {
      if (this.dirty.has(sector)) continue;
      const at = sector * SECTOR_BYTES;
      // A page that is written again is dirty again: what the disk has of it is still what it had before it was lost.
      const before =
        this.lost.get(sector) ?? (at >= this.writtenSize ? UNWRITTEN_SECTOR : this.copyOf(at, at + SECTOR_BYTES));
      this.lost.delete(sector);
      this.dirty.set(sector, before);
    }
  }
}
