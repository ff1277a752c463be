// Tells from a restore script's text where its loader's errors go.
import { runs } from './ignored-failures.ts';
import { type Call, callsIn } from './script-calls.ts';
import { SHELL } from './shell-syntax.ts';

const LOADER = /\b(psql|pg_restore|mysql|mariadb|mongorestore|sqlite3)\b/i;
/** A client that only runs a statement loads nothing. */
const LOADING_CLIENT = /\b(psql|mysql|mariadb)(?![\w/.-])(?!.*\s(-[a-z]{0,4}[ce]|--command|--execute)\b)/;
const LOADING = new RegExp(`\\b(pg_restore|mongorestore|sqlite3)\\b|${LOADING_CLIENT.source}`, 'i');
const REDIRECTED_LOADER = new RegExp(`${LOADER.source}[^\\n;]*(2>|&>|\\|&)`, 'i');
/** Of a group of commands, or of the whole script. */
const REDIRECTED_SCOPE = /([;\n]\s*\}|\)|\bexec|\bdone|\bfi) *(>+ *\S+ *)?(2>|&>)/;
const QUIET = /\bmongorestore\b.* --quiet\b/;
const MERGED = /2>&1|\|&/;
/** The errors join the output, and no file, pipe or variable takes that. */
const MERGED_ONLY = /^[^>]*2>&1(\|\||[^>|)])*$/;

const EXITS_ON_ERROR = /ON_ERROR_STOP(?!=(0|off|false))|--stopOnError|\b(pg_restore|mysql|mariadb|sqlite3)\b/;
const GOES_ON = /\b(mysql|mariadb)\b.*[\s"'](--force|-[vsBNt]*f[vsBNt]*|source)\b/;

/** Whether the script may exit with 0 after its loader has failed, and print no error. */
export function mayHideErrors(script: string): boolean {
  const isRedirected = REDIRECTED_LOADER.test(script) || (LOADER.test(script) && REDIRECTED_SCOPE.test(script));
  if (!QUIET.test(script) && (!isRedirected || MERGED_ONLY.test(script))) return false;
  const loaders = loadersIn(script);
  return loaders.length === 0 || !loaders.every((call) => failsOnError(call, script));
}

/** Whether the script itself runs a loader whose errors Skep knows. */
export function showsLoader(script: string): boolean {
  return loadersIn(script).length > 0;
}

/** Whether errors may be in the script's output. They can then begin anywhere in a line. */
export function mergesErrors(script: string): boolean {
  return MERGED.test(script);
}

function loadersIn(script: string): readonly Call[] {
  return callsIn({ script, hasPipefail: true }, 'ignored').filter(
    (call) => (runs(call, LOADER) || runs(call, SHELL)) && LOADING.test(textOf(call)),
  );
}

/** An exit code that the script ignores is reported, except that of sqlite3. One that it tests may be dropped. */
function failsOnError(call: Call, script: string): boolean {
  const text = textOf(call);
  const isUnreported = /\bsqlite3\b/.test(text) && /[;\n]/.test(script.slice(call.command.end).trim());
  return call.handling === 'ignored' && !isUnreported && EXITS_ON_ERROR.test(text) && !GOES_ON.test(text);
}

function textOf({ command }: Call): string {
  return [command.name, ...command.args].map((word) => word?.text).join(' ');
}
