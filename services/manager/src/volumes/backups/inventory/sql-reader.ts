// Reads the SQL that pg_dump, mysqldump, mariadb-dump and sqlite3 print.
import type { DumpFormat, FormatReader, Inventory } from './inventory.ts';

/** Only this much of a line is examined. */
const HEAD_BYTES_MAX = 512;
/** Output that has not begun a dump by then is something else. */
const PREAMBLE_BYTES_MAX = 4_096;
const SIGNATURES: readonly (readonly [DumpFormat, RegExp])[] = [
  ['postgres', /^-- PostgreSQL database (cluster )?dump$/],
  ['mysql', /^-- (MySQL|MariaDB) dump |^\/\*!40101 SET @OLD_/],
  ['sqlite', /^PRAGMA foreign_keys=OFF;$/],
];

const NAME = '(?:`[^`]*`|"[^"]*"|\'[^\']*\'|[^\\s(]+)';
const INSERT = new RegExp(`^(?:INSERT|REPLACE)[A-Z ]* INTO (${NAME})`);
const POSTGRES_ENTRY = /^-- (?:Data for )?Name: (.*); Type: ([A-Z ]+); Schema: ([^;]*);(?: Owner: ([^;]*))?/;
const KIND = 'DATABASE|TABLE|VIEW|INDEX|TRIGGER|PROCEDURE|FUNCTION';
const IF_NEW = '(?:/\\*!\\d+ )?IF NOT EXISTS(?:\\*/)?';
/** MariaDB prints a trigger as it was typed. */
const DEFINITION = new RegExp(`^(?:CREATE|/\\*!\\d+) (?:.*? )??(${KIND}) (?:${IF_NEW} )?(${NAME})`, 'i');
/** mysqldump declares each view twice, and puts other statements in the same kind of comment. */
const NO_DEFINITION = /^\/\*!\d+ (ALTER|DROP|CREATE (TABLE|VIEW)) /;
const DEFINER = /^(?:CREATE|\/\*!\d+) .*?DEFINER=`([^`]+)`/;
const SYSTEM_DATABASE = /^USE `(mysql|sys)`;/;

const NEWLINE = 0x0a;
const [BACKSLASH, OPEN, CLOSE, COMMA, SEMICOLON, ...QUOTES] = Buffer.from('\\(),;\'"`');
const END_OF_COPY = Buffer.from('\\.');

/** The state of the INSERT statement that is being read. */
interface Insert {
  readonly table: string;
  rowCount: number;
  depth: number;
  quote: number | undefined;
  isEscaped: boolean;
}

export class SqlReader implements FormatReader {
  private readonly inventory: Inventory;
  private dialect: DumpFormat | undefined;
  private isOther = false;
  private preambleBytes = 0;
  private readonly head = Buffer.alloc(HEAD_BYTES_MAX);
  private headBytes = 0;
  private isHeadRead = false;
  /** In PostgreSQL's SQL, the table whose data follows. */
  private table: string | undefined;
  /** Defined inside a COPY statement. */
  private copiedRows: number | undefined;
  private insert: Insert | undefined;
  private isInRoutine = false;
  private isInSystemDatabase = false;
  private hasAccounts = false;

  constructor(inventory: Inventory) {
    this.inventory = inventory;
  }

  read(chunk: Buffer): void {
    for (let at = 0; at < chunk.length && !this.isOther; ) {
      at = this.insert === undefined ? this.readLine(chunk, at) : this.readInsert(this.insert, chunk, at);
    }
  }

  /** Reads up to the end of the line or of its head, and returns the next position. */
  private readLine(chunk: Buffer, at: number): number {
    const newline = chunk.indexOf(NEWLINE, at);
    const end = newline === -1 ? chunk.length : newline;
    if (!this.isHeadRead) {
      const isWholeRow = this.copiedRows !== undefined && newline - at > END_OF_COPY.length;
      const takenBytes = isWholeRow ? 0 : chunk.copy(this.head, this.headBytes, at, end);
      this.headBytes = isWholeRow ? 0 : this.headBytes + takenBytes;
      this.isHeadRead = newline !== -1 || this.headBytes === HEAD_BYTES_MAX;
      if (this.isHeadRead) this.readHead();
      if (this.insert !== undefined) {
        this.readInsert(this.insert, this.head.subarray(0, this.headBytes), 0);
        [this.headBytes, this.isHeadRead] = [0, false];
        return at + takenBytes;
      }
    }
    if (newline !== -1) [this.headBytes, this.isHeadRead] = [0, false];
    return end + 1;
  }

  private readHead(): void {
    if (this.copiedRows !== undefined) {
      const isEnd = this.headBytes === END_OF_COPY.length && END_OF_COPY.equals(this.head.subarray(0, this.headBytes));
      if (isEnd) this.inventory.addRows(this.table ?? '', this.copiedRows);
      this.copiedRows = isEnd ? undefined : this.copiedRows + 1;
      return;
    }
    const line = this.head.toString('utf8', 0, this.headBytes);
    if (this.dialect === undefined) this.readPreamble(line);
    else if (this.dialect === 'postgres') this.readPostgres(line);
    else this.readStatement(line);
  }

  private readPreamble(line: string): void {
    this.dialect = SIGNATURES.find(([, signature]) => signature.test(line))?.[0];
    this.inventory.format = this.dialect;
    this.preambleBytes += this.headBytes + 1;
    // An archive may contain SQL files, which are not all of it.
    this.isOther = this.dialect === undefined && (line.includes('\0') || this.preambleBytes > PREAMBLE_BYTES_MAX);
  }

  private readPostgres(line: string): void {
    const [, name, type = '', schema, owner = ''] = POSTGRES_ENTRY.exec(line) ?? [];
    if (name !== undefined) {
      this.table = type === 'TABLE DATA' ? `${schema}.${name}` : undefined;
      this.inventory.addPostgresObject(type, `${schema}.${name}`, owner);
    } else if (this.table !== undefined && line.startsWith('COPY ')) this.copiedRows = 0;
    else if (this.table !== undefined && INSERT.test(line)) this.beginInsert(this.table);
    else if (line.startsWith('SELECT pg_catalog.lo_open(')) this.inventory.addLargeObject();
    else if (line.startsWith('GRANT ')) this.inventory.addGrants(line);
  }

  private readStatement(line: string): void {
    if (line.startsWith('DELIMITER ')) this.isInRoutine = line !== 'DELIMITER ;';
    // sqlite3 prints triggers after all rows.
    this.isInRoutine ||= this.dialect === 'sqlite' && line.startsWith('CREATE TRIGGER ');
    if (line.startsWith('USE `')) this.isInSystemDatabase = SYSTEM_DATABASE.test(line);
    this.hasAccounts ||= this.isInSystemDatabase;
    if (this.hasAccounts) this.inventory.definers.clear();
    if (this.isInSystemDatabase) return;
    const [, table] = INSERT.exec(line) ?? [];
    if (table !== undefined) return this.isInRoutine ? undefined : this.beginInsert(unquoted(table));
    const [, definer] = DEFINER.exec(line) ?? [];
    if (definer !== undefined) this.inventory.addDefiner(definer);
    const [, kind, name = ''] = DEFINITION.exec(line) ?? [];
    if (kind !== undefined && !NO_DEFINITION.test(line)) this.inventory.addObject(kind.toLowerCase(), unquoted(name));
  }

  private beginInsert(table: string): void {
    this.insert = { table, rowCount: 1, depth: 0, quote: undefined, isEscaped: false };
  }

  /** A comma outside strings and parentheses begins another row. Returns the position after what it has read. */
  private readInsert(insert: Insert, chunk: Buffer, start: number): number {
    const hasEscapes = this.dialect === 'mysql';
    for (let at = start; at < chunk.length; at++) {
      const byte = chunk[at] ?? 0;
      if (insert.isEscaped) insert.isEscaped = false;
      else if (insert.quote !== undefined) {
        if (byte === insert.quote) insert.quote = undefined;
        else insert.isEscaped = hasEscapes && byte === BACKSLASH;
      } else if (byte === OPEN) insert.depth += 1;
      else if (byte === CLOSE) insert.depth -= 1;
      else if (byte === COMMA) insert.rowCount += Number(insert.depth === 0);
      else if (QUOTES.includes(byte)) insert.quote = byte;
      else if (byte === SEMICOLON) {
        this.inventory.addRows(insert.table, insert.rowCount);
        this.insert = undefined;
        return at + 1;
      }
    }
    return chunk.length;
  }
}

function unquoted(name: string): string {
  return name.replaceAll(/[`"']/g, '');
}
