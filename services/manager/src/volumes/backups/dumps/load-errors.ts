// Loaders such as psql and mongorestore exit with 0 after the database has refused a part of the dump.
import { stripVTControlCharacters } from 'node:util';

/** The word "ERROR" in each of PostgreSQL's languages. */
const ERROR = 'ERROR|FEHLER|ERREUR|ERRORE|ERRO|FEL|BŁĄD|CHYBA|HATA|ОШИБКА|ПОМИЛКА|错误|錯誤|エラー|오류';
const ERROR_LINES = [
  // PostgreSQL
  new RegExp(`^(psql:\\S+ |pg_restore: .*?: )?(${ERROR}): {2}`),
  // MySQL and MariaDB
  /^ERROR \d+ \(\w+\) at line \d/,
  // mongorestore
  /\. [1-9]\d* document\(s\) failed to restore/,
  // SQLite
  /^[\w ]*[Ee]rror:? near line \d/,
];
/** Every dump of pg_dumpall has these, because the role and the database that load it exist already. */
const UNAVOIDABLE = /ERROR: {2}((role|database) ".*" already exists|current user cannot be dropped)/;

/** Whether a line of a restore command's output is a database's error. */
export function isLoadError(outputLine: string): boolean {
  const line = stripVTControlCharacters(outputLine);
  return ERROR_LINES.some((pattern) => pattern.test(line)) && !UNAVOIDABLE.test(line);
}
