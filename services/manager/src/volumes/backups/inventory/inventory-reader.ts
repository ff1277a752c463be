import { decompressing } from '../decompressors.ts';
import { BinaryReader } from './binary-reader.ts';
import { type FormatReader, Inventory } from './inventory.ts';
import { MONGO_MAGIC, readMongoArchive } from './mongo-archive.ts';
import { POSTGRES_MAGIC, PostgresArchiveReader } from './postgres-archive.ts';
import { SqlReader } from './sql-reader.ts';

/** Takes the inventory of a dump in any format, which may be compressed. */
export class InventoryReader {
  private readonly inventory = new Inventory();
  private readonly decompressor = decompressing((text) => this.read(text));
  private reader: FormatReader | undefined;
  private head: Buffer = Buffer.alloc(0);
  private storedBytes = 0;

  async write(chunk: Buffer): Promise<void> {
    this.storedBytes += chunk.length;
    await this.decompressor.write(chunk);
    await this.reader?.settle?.();
  }

  async conclude(): Promise<Inventory> {
    const ending = await this.decompressor.end();
    await this.reader?.settle?.();
    if (ending === 'read') return this.inventory;
    return Object.assign(new Inventory(), { sizeBytes: this.storedBytes });
  }

  destroy(): void {
    this.decompressor.destroy();
    this.reader?.destroy?.();
  }

  private read(text: Buffer): void {
    this.inventory.sizeBytes += text.length;
    if (this.reader !== undefined) return this.reader.read(text);
    this.head = Buffer.concat([this.head, text]);
    if (this.head.length < POSTGRES_MAGIC.length) return;
    this.reader = this.readerFor(this.head.toString('latin1', 0, POSTGRES_MAGIC.length));
    this.reader.read(this.head);
  }

  private readerFor(magic: string): FormatReader {
    if (magic === POSTGRES_MAGIC) return new PostgresArchiveReader(this.inventory);
    if (magic.startsWith(MONGO_MAGIC)) return new BinaryReader(readMongoArchive(this.inventory));
    return new SqlReader(this.inventory);
  }
}
