// Finds a dump that was cut off without any error, as when its tool is killed inside a script's pipe.
import { decompressing } from './decompressors.ts';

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
const MARKS = [...FRAMES.flatMap(({ start, end }) => [start, end]), ...ROUTINES, DATA, ROW];
/** By the first character of their line. One look at each line is cheaper than a search for each mark. */
const MARKS_BY_INITIAL = Map.groupBy(MARKS, (mark) => mark.charCodeAt(mark.indexOf('\n') + 1));
const OVERLAP = Math.max(...MARKS.map(({ length }) => length));
/** Output that has not begun a dump by then is something else, and is not read further. */
const PREAMBLE_MAX = 4_096;

/** How binary dumps begin, and how each of their blocks ends. */
const ARCHIVES = [
  // mongodump: a document's last byte, and a terminator
  { magic: '\x6d\xe2\x99\x81', terminator: '\0\xff\xff\xff\xff' },
  // pg_dump -Fc: a length of 0, with its sign
  { magic: 'PGDMP', terminator: '\0\0\0\0\0' },
] as const;
/** pg_restore ignores a message that a script prints after the archive. */
const CLOSING_MESSAGE = /[ -~][ -~\n]*\n$/;

type Frame = (typeof FRAMES)[number];
/** `unknown` is for a format whose end cannot be recognised. */
export type DumpEnd = 'whole' | 'cut' | 'unknown';

/** Reads a dump command's output, which may be compressed. */
export class DumpEndCheck {
  private readonly open = new Set<Frame>();
  private readonly decompressor = decompressing((text) => this.read(text));
  private tail = '';
  private preamble: string | undefined = '';
  private isOther = false;
  private terminator: string | undefined;
  private hasRows = false;
  private mayBeRoutine = false;
  private isCut = false;

  async write(chunk: Buffer): Promise<void> {
    if (!this.isOther) await this.decompressor.write(chunk);
  }

  /** Ends the check. */
  async conclude(): Promise<DumpEnd> {
    const ending = await this.decompressor.end();
    if (this.isOther || ending === 'unread') return 'unknown';
    const endsInBlock = !this.tail.replace(CLOSING_MESSAGE, '').endsWith(this.terminator ?? '');
    if (ending === 'cut' || this.isCut || this.open.size > 0 || endsInBlock) return 'cut';
    return this.preamble === undefined ? 'whole' : 'unknown';
  }

  destroy(): void {
    this.decompressor.destroy();
  }

  private read(chunk: Buffer): void {
    const text = this.tail + chunk.toString('latin1');
    if (this.preamble !== undefined) this.classify(this.preamble + chunk.toString('latin1', 0, PREAMBLE_MAX));
    if (this.isOther) return this.destroy();
    if (this.terminator !== undefined) return void (this.tail = text.slice(-OVERLAP));
    for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) {
      const marks = MARKS_BY_INITIAL.get(text.charCodeAt(at + 1));
      const mark = marks?.find((one) => this.isNewAt(text, one, at - one.indexOf('\n')));
      if (mark === ROW) this.hasRows = true;
      else if (mark !== undefined) this.pass(mark);
    }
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
    this.terminator = ARCHIVES.find(({ magic }) => preamble.startsWith(magic))?.terminator;
    const hasBegun =
      this.terminator !== undefined || FRAMES.some(({ start }) => text.slice(0, PREAMBLE_MAX).includes(start));
    this.isOther = !hasBegun && (text !== preamble || preamble.length >= PREAMBLE_MAX);
    this.preamble = hasBegun ? undefined : preamble;
  }

  /** Whether `mark` starts there, and did not lie wholly in the previous chunk. */
  private isNewAt(text: string, mark: string, at: number): boolean {
    return at >= 0 && at + mark.length > this.tail.length && text.startsWith(mark, at);
  }
}
