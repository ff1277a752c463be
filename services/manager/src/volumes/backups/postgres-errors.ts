// Tells the errors that cost a PostgreSQL load a part of its dump from those that every such load has.

const ERROR = /^(?:psql:\S+ |pg_restore: .*?: )?(ERROR: {2}.*)/;
/** An object that the new database has already, one that only its owner may change, or a newer setting. */
const HARMLESS_ERRORS = [
  /already exists|multiple primary keys|already a (member|partition)/,
  /^ERROR: {2}(must be (owner|member|able to SET ROLE)|unrecognized configuration parameter)/,
  /^ERROR: {2}(cannot drop |(current user|role ".*") cannot be dropped|database ".*" is being accessed)/,
];
/** Either "pg_dump --clean" drops it, or a definition needs it. Then the next line may say where. */
const MISSING_OBJECT = /^ERROR: {2}(?!tablespace|access method).* does not exist/;
const POSITION = /^(LINE \d+|QUERY|CONTEXT): /;
const MISSING_ROLE = /^ERROR: {2}role ".*" does not exist/;
/** The sign of a whole cluster's dump, which has its roles. With --clean, it first drops those that are missing. */
const EXISTING_ROLE = /^ERROR: {2}role ".*" already exists/;
/** No dump ends with creating one of these, but a script may create one before it loads the dump. */
const EXISTING_PREREQUISITE = /^ERROR: {2}(role|database|schema|extension) ".*" already exists/;

const SINGLE_TRANSACTION = /--single-transaction|(psql|PSQL|pg_restore)[^\n;|]*\s-[abenqtwxAEX]*1[a-zA-Z]*\b/;
const STOP_ON_ERROR = /ON_ERROR_STOP(?!=(0|off|false))|--exit-on-error|pg_restore[^\n;|]*\s-[cvxO]*e[cvxO]*\b/;
const STATEMENT = /psql[^\n;|]*\s(-[a-zA-Z]{0,4}c|--command)\b/;

export interface Loss {
  /** Continues "The restore command". */
  readonly problem: string;
  /** The database's own words. */
  readonly error?: string;
  readonly remedy: string;
}

/** Why a load may have lost data, although its output shows no loss. */
export interface Doubt extends Loss {
  /** It may have had errors of any kind. Otherwise, only objects are in doubt. */
  readonly isHidden: boolean;
}

export const PREVENT = 'Make the restore command in x-backup prevent that error';

/** Reads the output of a restore command that exits with 0. */
export class PostgresErrors {
  private readonly script: string;
  private hasRollback = false;
  private hasRoles = false;
  private count = 0;
  private last = '';
  private refusal: string | undefined;
  private missingRole: string | undefined;
  private hasMissingObject = false;

  constructor(script: string) {
    this.script = script;
  }

  /** For a load that shows no loss. Undefined unless its errors leave that in doubt. */
  get doubt(): Doubt | undefined {
    if (!this.hasMissingObject) return undefined;
    const remedy = 'Create those that the dump needs first, and add "--if-exists" to any "--clean" in x-backup';
    return { problem: 'did not find some objects', remedy, isHidden: false };
  }

  read(line: string): void {
    this.hasRollback ||= line === 'ROLLBACK';
    if (POSITION.test(line) && MISSING_OBJECT.test(this.last)) this.refusal ??= this.last;
    const [, error] = ERROR.exec(line) ?? [];
    if (error === undefined) return;
    this.count += 1;
    this.last = error;
    this.hasRoles ||= EXISTING_ROLE.test(error);
    if (MISSING_ROLE.test(error)) this.missingRole ??= error;
    if (MISSING_OBJECT.test(error)) this.hasMissingObject = true;
    else if (!HARMLESS_ERRORS.some((pattern) => pattern.test(error))) this.refusal ??= error;
  }

  conclude(): Loss | undefined {
    const { script, refusal, last: error } = this;
    if (this.count === 0) return undefined;
    const isPrerequisite = EXISTING_PREREQUISITE.test(error);
    if (STOP_ON_ERROR.test(script) && !(isPrerequisite && STATEMENT.test(script))) {
      return { problem: 'stopped loading at an error', error, remedy: PREVENT };
    }
    if (this.missingRole !== undefined && !this.hasRoles) {
      const problem = 'left out the ownership, privileges or policies of a role';
      const remedy = 'Create the role, with its login and password, first in the restore command in x-backup';
      return { problem, error: this.missingRole, remedy };
    }
    if (refusal !== undefined) {
      return { problem: 'left out a part of the dump that PostgreSQL refused', error: refusal, remedy: PREVENT };
    }
    // In a transaction, every statement after an error is refused. So only an error in the last one gets here.
    if (isPrerequisite || script.includes('ON_ERROR_ROLLBACK')) return undefined;
    if (this.hasRollback || SINGLE_TRANSACTION.test(script)) {
      return { problem: 'rolled back its transaction', error, remedy: PREVENT };
    }
    if (this.count > 1 || /psql|pg_restore/i.test(script)) return undefined;
    return { problem: 'runs a script that may have stopped or rolled back at an error', error, remedy: PREVENT };
  }
}
