// Reads "pg_dump --format custom": a header, a table of contents, and a block of chunks for each table's data.
import { type Decompressor, decompressing } from '../decompressors.ts';
import { BinaryReader, type Parsing, readField } from './binary-reader.ts';
import type { FormatReader, Inventory } from './inventory.ts';

export const POSTGRES_MAGIC = 'PGDMP';
/** The minor versions that PostgreSQL 9.0 to 18 write, and those that added a field. */
const VERSION = { first: 12, accessMethod: 14, compressionByte: 15, relationKind: 16, last: 16 };
const CUSTOM_FORMAT = 1;
const INTEGER_BYTES = 4;
const DATE_FIELDS = 7;
const BLOCK = { table: 1, largeObjects: 3 };
/** A table's data ends with "\\.\n\n\n". */
const TRAILING_NEWLINES = 3;
const NEWLINE = 0x0a;
const NAME_BYTES_MAX = 512;

export class PostgresArchiveReader implements FormatReader {
  private readonly inventory: Inventory;
  private readonly reader = new BinaryReader(this.readArchive());
  /** By entry ID, the tables whose data has not been read. */
  private readonly tables = new Map<number, string>();
  /** The tables are decompressed one after the other. */
  private queue: Promise<unknown> = Promise.resolve();
  private decompressor: Decompressor | undefined;
  private isDestroyed = false;

  constructor(inventory: Inventory) {
    this.inventory = inventory;
  }

  read(chunk: Buffer): void {
    this.reader.read(chunk);
  }

  async settle(): Promise<void> {
    await this.queue;
  }

  destroy(): void {
    this.isDestroyed = true;
    this.decompressor?.destroy();
  }

  private *readArchive(): Parsing {
    const header = yield POSTGRES_MAGIC.length + 6;
    const [major, minor = 0, , integerBytes, offsetBytes = 0, format] = header.subarray(POSTGRES_MAGIC.length);
    const isKnown = major === 1 && minor >= VERSION.first && minor <= VERSION.last;
    if (!isKnown || integerBytes !== INTEGER_BYTES || format !== CUSTOM_FORMAT) return;
    const compression = minor >= VERSION.compressionByte ? (yield 1)[0] : yield* readInteger();
    yield DATE_FIELDS * (1 + INTEGER_BYTES);
    // The database, and the versions of the server and of pg_dump.
    yield* readStrings(3);
    this.inventory.format = 'postgres';
    for (let left = yield* readInteger(); left > 0; left--) {
      yield* this.readEntry(minor);
      yield 1 + offsetBytes;
      if (this.inventory.format === undefined) return;
    }
    for (let [type] = yield 1; type === BLOCK.table || type === BLOCK.largeObjects; [type] = yield 1) {
      const id = yield* readInteger();
      const table = this.tables.get(id);
      this.tables.delete(id);
      if (type === BLOCK.largeObjects) yield* this.readLargeObjects();
      else if (table === undefined) yield* readChunks();
      else yield* this.readRows(table, compression !== 0);
    }
    if (this.tables.size > 0) this.inventory.format = undefined;
  }

  private *readEntry(minor: number): Parsing {
    const id = yield* readInteger();
    yield* readInteger();
    const [, , tag, type = ''] = yield* readStrings(4);
    yield* readInteger();
    const [definition = '', , copy, schema] = yield* readStrings(minor >= VERSION.accessMethod ? 6 : 5);
    if (minor >= VERSION.relationKind) yield* readInteger();
    const [owner = ''] = yield* readStrings(2);
    // Its dependencies end with a null string.
    for (let length = yield* readInteger(); length >= 0; length = yield* readInteger()) yield* readField(length);
    const name = `${schema}.${tag}`;
    this.inventory.addPostgresObject(type, name, owner);
    if (type === 'ACL') this.inventory.addGrants(definition.slice(0, definition.lastIndexOf(';')));
    if (type !== 'TABLE DATA') return;
    // With --inserts, a line is not a row.
    if (copy === '') this.inventory.format = undefined;
    this.tables.set(id, name);
    this.inventory.addRows(name, 0);
  }

  private *readLargeObjects(): Parsing {
    while ((yield* readInteger()) !== 0) {
      yield* readChunks();
      this.inventory.addLargeObject();
    }
  }

  private *readRows(table: string, isCompressed: boolean): Parsing {
    let count = -TRAILING_NEWLINES;
    const countLines = (text: Buffer): void => {
      for (let at = text.indexOf(NEWLINE); at !== -1; at = text.indexOf(NEWLINE, at + 1)) count += 1;
    };
    if (!isCompressed) {
      yield* readChunks(countLines);
      return this.inventory.addRows(table, count);
    }
    const decompressor = decompressing(countLines);
    this.enqueue(() => (this.decompressor = decompressor));
    yield* readChunks((piece) => this.enqueue(() => decompressor.write(piece)));
    this.enqueue(async () => {
      if ((await decompressor.end()) === 'read') this.inventory.addRows(table, count);
      else this.inventory.format = undefined;
    });
  }

  private enqueue(step: () => unknown): void {
    this.queue = this.queue.then(() => this.isDestroyed || step());
  }
}

/** A sign byte, and the magnitude. */
function* readInteger(): Parsing<number> {
  const bytes = yield 1 + INTEGER_BYTES;
  return (bytes[0] === 0 ? 1 : -1) * bytes.readUInt32LE(1);
}

function* readStrings(count: number): Parsing<readonly string[]> {
  const strings = [];
  while (strings.length < count) {
    strings.push((yield* readField(yield* readInteger())).toString('utf8', 0, NAME_BYTES_MAX));
  }
  return strings;
}

function* readChunks(onPiece?: (piece: Buffer) => void): Parsing {
  for (let length = yield* readInteger(); length > 0; length = yield* readInteger()) yield* readField(length, onPiece);
}
