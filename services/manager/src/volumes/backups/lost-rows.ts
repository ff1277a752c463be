// mongorestore, psql without ON_ERROR_STOP, and any loader before "|| true" exit with 0 after the database has refused
// a part of the dump.
import { stripVTControlCharacters } from 'node:util';
import { ErrorLines } from '@skep/helper-containers';
import { mayHideErrors, mergesErrors, showsLoader } from './hidden-errors.ts';
import type { DumpFormat } from './inventory/inventory.ts';
import { type Doubt, type Loss, PostgresErrors, PREVENT } from './postgres-errors.ts';
import { withoutComments } from './shell-syntax.ts';

const MONGO_SUMMARY = /\t(\d+) document\(s\) restored successfully\. (\d+) document\(s\) failed to restore/;
const MONGO_COLLECTION = /\t(finished restoring|reading metadata for) /;
/** Up to this size, a dump may hold nothing but the server's own collections. */
const EMPTY_DUMP_BYTES_MAX = 4_096;
/** Line 1 is that of "mysql -e". A dump begins with comments. */
const MYSQL_ERROR = /^ERROR \d+ \(\w+\) at line (?!1:)\d+/;
/** Those of sqlite3, and of PostgreSQL in other languages. Skep cannot tell which of them are harmless. */
const UNJUDGED_ERROR_LINES = [
  /^[\w ]*[Ee]rror:? near line \d/,
  /(^|\s)(FEHLER|ERREUR|ERRORE|ERRO|FEL|BŁĄD|CHYBA|HATA|ОШИБКА|ПОМИЛКА|错误|錯誤|エラー|오류): {2}/,
];
/** The start of an error, which the next chunk may continue. */
const OPEN_ERROR = /E(R(RO?)?)?$/;

const HIDDEN_ERRORS: Doubt = {
  isHidden: true,
  problem: 'may hide its errors',
  remedy: 'Remove the redirection or "--quiet" from the restore command in x-backup',
};
const UNJUDGED_ERRORS: Doubt = { isHidden: true, problem: 'printed errors', remedy: PREVENT };
const UNKNOWN_LOADER: Doubt = {
  isHidden: true,
  problem: 'loads through a program that may hide errors',
  remedy: "Run the database's own client in the restore command in x-backup, or in the script that it names",
};

/** Reads both outputs of a restore command. */
export class LostRows {
  private readonly mayBeHidden: boolean;
  private readonly showsLoader: boolean;
  private readonly isMerged: boolean;
  private readonly postgres: PostgresErrors;
  private readonly outputLines = new ErrorLines((line) => {
    this.read(line);
    return true;
  });
  private openError = '';
  private hasSummary = false;
  private hasCollections = false;
  private hasUnjudgedError = false;
  private failedCount = 0;
  private mysqlError: string | undefined;

  constructor(source: string) {
    const script = withoutComments(source).replaceAll('\\\n', ' ');
    this.mayBeHidden = mayHideErrors(script);
    this.showsLoader = showsLoader(script);
    this.isMerged = mergesErrors(script);
    this.postgres = new PostgresErrors(script);
  }

  /** Undefined if a loss would have shown in the output, or if the dump is of no database that Skep knows. */
  doubtOf(format: DumpFormat | undefined): Doubt | undefined {
    if (this.mayBeHidden) return HIDDEN_ERRORS;
    if (this.hasUnjudgedError) return UNJUDGED_ERRORS;
    return format === undefined || this.showsLoader || this.hasSummary ? this.postgres.doubt : UNKNOWN_LOADER;
  }

  /** Takes a chunk of the standard output. An error that was merged into it is given a line of its own. */
  write(chunk: Buffer): void {
    this.outputLines.write(this.isMerged ? this.separateErrors(chunk) : chunk);
  }

  private separateErrors(chunk: Buffer): Buffer {
    const text = this.openError + chunk.toString('latin1');
    this.openError = OPEN_ERROR.exec(text.slice(-'ERROR'.length))?.[0] ?? '';
    const settled = text.slice(0, text.length - this.openError.length);
    return Buffer.from(settled.replaceAll('ERROR', '\nERROR'), 'latin1');
  }

  read(outputLine: string): void {
    const line = stripVTControlCharacters(outputLine);
    const [, restored = '', failed = '0'] = MONGO_SUMMARY.exec(line) ?? [];
    this.hasSummary ||= restored !== '';
    this.hasCollections ||= Number(restored) > 0 || MONGO_COLLECTION.test(line);
    this.failedCount += Number(failed);
    this.hasUnjudgedError ||= UNJUDGED_ERROR_LINES.some((pattern) => pattern.test(line));
    if (MYSQL_ERROR.test(line)) this.mysqlError ??= line;
    this.postgres.read(line);
  }

  /** Undefined if the output shows no loss. */
  conclude(dumpBytes: number): Loss | undefined {
    if (this.failedCount > 0) {
      const remedy = 'Add "--drop --bypassDocumentValidation" to mongorestore in x-backup';
      return { problem: `left out ${this.failedCount} of the dump's documents`, remedy };
    }
    if (this.hasSummary && !this.hasCollections && dumpBytes > EMPTY_DUMP_BYTES_MAX) {
      return { problem: 'restored no collection', remedy: 'Correct the namespaces of mongorestore in x-backup' };
    }
    if (this.mysqlError === undefined) return this.postgres.conclude();
    return { problem: 'left out a part of the dump that the server refused', error: this.mysqlError, remedy: PREVENT };
  }
}
