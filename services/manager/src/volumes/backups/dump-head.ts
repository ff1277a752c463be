import { type Decompressor, decompressorFor, MAGIC_BYTES, XZ_MAGIC } from './decompressors.ts';

const HEAD_BYTES_MAX = 4 * 1_024 * 1_024;
const POSTGRES_DUMP = /^-- PostgreSQL database (cluster )?dump$/m;
const FIRST_OBJECT = /\n-- (Name:|Data for Name:|TOC entry|PostgreSQL database (cluster )?dump complete)/;
/** "pg_dump --clean" begins with these. Without --if-exists, each fails in a new database. */
const DROP = /^(DROP|ALTER .* DROP) /;
const SQL_COMMENT = /^(--\s|\/\*)/;

export interface DumpFacts {
  /** How many statements may fail to drop an object. Undefined unless it is readable SQL of PostgreSQL. */
  readonly dropCount?: number;
  /** It is SQL, plain or compressed in another way. */
  readonly isSqlWithoutXz?: boolean;
}

/** Reads the start of a dump, which may be compressed. */
export class DumpHead {
  private decompressor: Decompressor | undefined;
  private isFirst = true;
  private isXz = false;
  private head = '';

  async write(chunk: Buffer): Promise<void> {
    if (this.head.length >= HEAD_BYTES_MAX) return;
    if (this.isFirst) {
      this.isFirst = false;
      this.decompressor = decompressorFor(chunk, (text) => this.read(text));
      this.isXz = chunk.toString('hex', 0, MAGIC_BYTES) === XZ_MAGIC;
    }
    if (this.decompressor === undefined) this.read(chunk);
    else await this.decompressor.write(chunk);
  }

  async conclude(): Promise<DumpFacts> {
    await this.decompressor?.end();
    const isSqlWithoutXz = !this.isXz && SQL_COMMENT.test(this.head);
    const end = this.head.search(FIRST_OBJECT);
    if (end === -1 || !POSTGRES_DUMP.test(this.head.slice(0, end))) return { isSqlWithoutXz };
    const lines = this.head.slice(0, end).split('\n');
    return {
      isSqlWithoutXz,
      dropCount: lines.filter((line) => DROP.test(line) && !line.includes(' IF EXISTS ')).length,
    };
  }

  destroy(): void {
    this.decompressor?.destroy();
  }

  private read(text: Buffer): void {
    if (this.head.length < HEAD_BYTES_MAX) this.head += text.toString('latin1');
    if (this.head.length >= HEAD_BYTES_MAX) this.destroy();
  }
}
