// mongorestore, and psql without ON_ERROR_STOP, exit with 0 after the database has refused a part of the dump.
import { stripVTControlCharacters } from 'node:util';
import { withoutComments } from './shell-syntax.ts';

const MONGO_SUMMARY = /\t(\d+) document\(s\) restored successfully\. (\d+) document\(s\) failed to restore/;
const MONGO_COLLECTION = /\t(finished restoring|reading metadata for) /;
/** Up to this size, a dump may hold nothing but the server's own collections. */
const EMPTY_DUMP_BYTES_MAX = 4_096;

const POSTGRES_ERROR = /^(?:psql:\S+ )?(ERROR: {2}.*)/;
/** These cost no data: an object that the new database has already, one that only its owner may change, or a setting. */
const HARMLESS_ERRORS = [
  /already exists|multiple primary keys|already a (member|partition)/,
  /^ERROR: {2}(must be (owner|member|able to SET ROLE)|unrecognized configuration parameter)/,
  /^ERROR: {2}(cannot drop |(current user|role ".*") cannot be dropped|database ".*" is being accessed)/,
];
/** "pg_dump --clean" drops what a new database lacks. If a definition needs it instead, the next line says where. */
const MISSING_OBJECT = /^ERROR: {2}(?!tablespace|access method).* does not exist/;
const POSITION = /^(LINE \d+|QUERY|CONTEXT): /;
const MISSING_ROLE = /^ERROR: {2}role ".*" does not exist/;
/** The sign of a whole cluster's dump, which has its roles. With --clean, it first drops those that are missing. */
const EXISTING_ROLE = /^ERROR: {2}role ".*" already exists/;

const SINGLE_TRANSACTION = /--single-transaction|(psql|PSQL)[^\n;|]*\s-[abenqtwxAEX]*1[a-zA-Z]*\b/;
const HIDDEN_OUTPUT = /\b(psql|mongorestore)\b[^\n;]*(2>|&>|\|&)|\bmongorestore\b.* --quiet\b/;
const STOPS_ON_ERROR = /ON_ERROR_STOP|--stopOnError/;

interface Loss {
  /** Continues "The restore command". */
  readonly problem: string;
  /** The database's own words. */
  readonly error?: string;
  readonly remedy: string;
}

/** Reads both outputs of a restore command. */
export class LostRows {
  /** The command may keep a loss out of its output. */
  readonly mayBeHidden: boolean;
  /** Any error undoes the whole load. */
  private isAtomic: boolean;
  private hasSummary = false;
  private hasCollections = false;
  private failedCount = 0;
  /** The latest error, if the lines after it decide whether it counts. */
  private doubtful: string | undefined;
  private refusal: string | undefined;
  private firstError: string | undefined;
  private missingRole: string | undefined;
  private hasRoles = false;

  constructor(script: string) {
    const joined = withoutComments(script).replaceAll('\\\n', ' ');
    this.mayBeHidden = HIDDEN_OUTPUT.test(joined) && !STOPS_ON_ERROR.test(joined);
    this.isAtomic = SINGLE_TRANSACTION.test(joined) && !joined.includes('ON_ERROR_ROLLBACK');
  }

  read(outputLine: string): void {
    const line = stripVTControlCharacters(outputLine);
    const [, restored = '', failed = '0'] = MONGO_SUMMARY.exec(line) ?? [];
    this.hasSummary ||= restored !== '';
    this.hasCollections ||= Number(restored) > 0 || MONGO_COLLECTION.test(line);
    this.failedCount += Number(failed);
    this.isAtomic ||= line === 'ROLLBACK';
    if (POSITION.test(line)) this.refusal ??= this.doubtful;
    const [, error] = POSTGRES_ERROR.exec(line) ?? [];
    if (error === undefined) return;
    this.firstError ??= error;
    this.hasRoles ||= EXISTING_ROLE.test(error);
    if (MISSING_ROLE.test(error)) this.missingRole ??= error;
    const isHarmless = HARMLESS_ERRORS.some((pattern) => pattern.test(error));
    this.doubtful = isHarmless ? undefined : error;
    if (!MISSING_OBJECT.test(error)) this.refusal ??= this.doubtful;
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
    if (this.missingRole !== undefined && !this.hasRoles) {
      const problem = 'left out the ownership, privileges or policies of a role';
      return { problem, error: this.missingRole, remedy: 'Create the role first in the restore command in x-backup' };
    }
    const remedy = 'Make the restore command in x-backup prevent that error';
    if (this.isAtomic && this.firstError !== undefined) {
      return { problem: 'rolled back its transaction', error: this.firstError, remedy };
    }
    if (this.refusal === undefined) return undefined;
    return { problem: 'left out a part of the dump that PostgreSQL refused', error: this.refusal, remedy };
  }
}
