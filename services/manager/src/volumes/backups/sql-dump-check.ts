// Finds an SQL dump that was cut off without any error, as when its tool is killed inside a script's pipe.
import { finished } from 'node:stream/promises';
import { createGunzip, type Gunzip } from 'node:zlib';

/** What each dump prints first and last. MySQL's are statements, because scripts often drop its dated last comment. */
const FRAMES = [
  { start: '--\n-- PostgreSQL database dump\n--\n', end: '\n-- PostgreSQL database dump complete\n' },
  { start: '--\n-- PostgreSQL database cluster dump\n--\n', end: '\n-- PostgreSQL database cluster dump complete\n' },
  {
    start: "\n/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;\n",
    end: '\n/*!40101 SET SQL_MODE=@OLD_SQL_MODE */;\n',
  },
  { start: '\n<mysqldump xmlns:', end: '\n</mysqldump>\n' },
] as const;
/** In "pg_dump --inserts", a row's text keeps its line breaks, so it can look like the start of another dump. */
const ROW = '\nINSERT INTO ';
/** So can the body of a routine. Routines come before the first table's data. */
const ROUTINES = ['\nCREATE FUNCTION ', '\nCREATE PROCEDURE '];
const DATA = '\nCOPY ';
const MARKS = [...FRAMES.flatMap(({ start, end }) => [start, end]), ...ROUTINES, DATA];
const OVERLAP = Math.max(...MARKS.map(({ length }) => length));
/** Output that has not begun a dump by then is something else, and is not read further. */
const PREAMBLE_MAX = 4_096;

type Frame = (typeof FRAMES)[number];

/** Reads a dump command's output, which may be compressed with gzip. */
export class SqlDumpCheck {
  private readonly open = new Set<Frame>();
  private gunzip: Gunzip | undefined;
  private inflated: Promise<void> | undefined;
  /** The output's first byte, until a second one shows its format. */
  private head: Buffer | undefined = Buffer.alloc(0);
  private tail = '';
  private preamble: string | undefined = '';
  private isOther = false;
  private hasRows = false;
  private mayBeRoutine = false;
  private isCut = false;

  async write(data: Buffer): Promise<void> {
    if (this.isOther) return;
    const chunk = this.head === undefined ? data : Buffer.concat([this.head, data]);
    if (this.head !== undefined) {
      this.head = chunk.length < 2 ? chunk : undefined;
      if (this.head !== undefined) return;
      if (chunk.readUInt16BE() === 0x1f8b) this.inflate();
    }
    const { gunzip } = this;
    if (gunzip === undefined) return this.read(chunk);
    await new Promise<void>((resolve) => {
      if (gunzip.destroyed) return resolve();
      gunzip.once('close', resolve);
      gunzip.write(chunk, () => resolve(void gunzip.off('close', resolve)));
    });
  }

  /** Ends the check. False for output that is no SQL dump. */
  async isIncomplete(): Promise<boolean> {
    if (this.gunzip?.destroyed === false) this.gunzip.end();
    await this.inflated;
    return !this.isOther && (this.isCut || this.open.size > 0);
  }

  destroy(): void {
    this.gunzip?.destroy();
  }

  private inflate(): void {
    this.gunzip = createGunzip({ chunkSize: 256 * 1_024 }).on('data', (text: Buffer) => this.read(text));
    // After an error, the frames that are still open decide.
    this.inflated = finished(this.gunzip).catch(() => undefined);
  }

  private read(chunk: Buffer): void {
    const text = this.tail + chunk.toString('latin1');
    if (this.preamble !== undefined) this.classify(this.preamble + chunk.toString('latin1', 0, PREAMBLE_MAX));
    if (this.isOther) return this.destroy();
    this.hasRows ||= text.includes(ROW);
    for (const { mark } of MARKS.flatMap((one) => this.find(text, one)).toSorted((a, b) => a.at - b.at))
      this.pass(mark);
    this.tail = text.slice(-OVERLAP);
  }

  private pass(mark: string): void {
    const frame = FRAMES.find(({ start, end }) => mark === start || mark === end);
    if (frame === undefined || mark === frame.end) {
      this.mayBeRoutine = ROUTINES.includes(mark);
      if (frame !== undefined) this.open.delete(frame);
      return;
    }
    const mayBeQuoted = (this.hasRows || this.mayBeRoutine) && mark.includes('PostgreSQL');
    this.isCut ||= this.open.has(frame) && !mayBeQuoted;
    this.open.add(frame);
  }

  /** An archive or a binary dump may contain SQL files, which are not its own. */
  private classify(preamble: string): void {
    const [text = ''] = preamble.split('\0', 1);
    const hasBegun = FRAMES.some(({ start }) => text.slice(0, PREAMBLE_MAX).includes(start));
    this.isOther = !hasBegun && (text !== preamble || preamble.length >= PREAMBLE_MAX);
    this.preamble = hasBegun ? undefined : preamble;
  }

  /** Without those that the chunk before had whole. */
  private find(text: string, mark: string): readonly { readonly at: number; readonly mark: string }[] {
    const found = [];
    let at = text.indexOf(mark, this.tail.length - mark.length + 1);
    for (; at !== -1; at = text.indexOf(mark, at + 1)) found.push({ at, mark });
    return found;
  }
}
