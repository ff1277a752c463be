// mongorestore, and psql without ON_ERROR_STOP, exit with 0 after the database has refused a part of the dump.
import { stripVTControlCharacters } from 'node:util';

const MONGO_SUMMARY = /\t(\d+) document\(s\) restored successfully\. (\d+) document\(s\) failed to restore/;
/** Only errors that cost rows. A dump of a whole cluster has others, such as for a role that exists. */
const REFUSED_ROWS =
  /^CONTEXT: {2}COPY |^(psql:\S+ )?ERROR: {2}(duplicate key value|new row .* violates|insert or update)/;
/** Up to this size, a dump may hold nothing but the definitions of empty collections. */
const DEFINITIONS_BYTES_MAX = 4_096;

interface Loss {
  /** Continues "The restore command". */
  readonly problem: string;
  readonly remedy: string;
}

/** Reads a restore command's error output. */
export class LostRows {
  private restoredCount: number | undefined;
  private failedCount = 0;
  private hasRefusedRows = false;

  read(errorLine: string): void {
    const line = stripVTControlCharacters(errorLine);
    this.hasRefusedRows ||= REFUSED_ROWS.test(line);
    const [, restored, failed] = MONGO_SUMMARY.exec(line) ?? [];
    if (restored === undefined) return;
    this.restoredCount = (this.restoredCount ?? 0) + Number(restored);
    this.failedCount += Number(failed);
  }

  /** Undefined if the output shows no loss. */
  conclude(dumpBytes: number): Loss | undefined {
    if (this.failedCount > 0) {
      const remedy = 'Add "--drop --bypassDocumentValidation" to mongorestore in x-backup';
      return { problem: `left out ${this.failedCount} of the dump's documents`, remedy };
    }
    if (this.restoredCount === 0 && dumpBytes > DEFINITIONS_BYTES_MAX) {
      return {
        problem: 'restored no document',
        remedy: 'Correct the namespaces that mongorestore selects in x-backup',
      };
    }
    if (!this.hasRefusedRows) return undefined;
    const remedy = 'If the service fills a new database itself, make the restore command in x-backup empty it first';
    return { problem: 'left out rows that PostgreSQL refused', remedy };
  }
}
