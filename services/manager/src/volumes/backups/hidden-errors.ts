// Tells from a restore script's text where its loader's errors go.

const LOADER = /\b(psql|pg_restore|mysql|mariadb|mongorestore|sqlite3)\b/;
/** A client that only runs a statement loads nothing. */
const LOADING_CALL =
  /\b(pg_restore|mongorestore|sqlite3)\b|(?<!lib\/)\b(psql|mysql|mariadb)(?![\w/.-])(?![^\n;|&]*\s(-[a-zA-Z]{0,4}[ce]|--command|--execute)\b)/i;
const REDIRECTED_LOADER = new RegExp(`${LOADER.source}[^\\n;]*(2>|&>|\\|&)`);
/** Of a group of commands, or of the whole script. */
const REDIRECTED_SCOPE = /([;\n]\s*\}|\)|\bexec) *(>+ *\S+ *)?(2>|&>)/;
const QUIET = /\bmongorestore\b.* --quiet\b/;
const MERGED = /2>&1|\|&/;
/** The errors join the output, and no file, pipe or variable takes that. */
const MERGED_ONLY = /^[^>]*2>&1(\|\||[^>|)])*$/;

const EXITS_ON_ERROR = /ON_ERROR_STOP(?!=(0|off|false))|--stopOnError|\b(pg_restore|mysql|mariadb|sqlite3)\b/;
const GOES_ON = /\|\| *(true|:)|\b(mysql|mariadb)\b[^\n;|]*[\s"'](--force|-[vsBNt]*f[vsBNt]*|source)\b/;

/** Whether the script may exit with 0 after its loader has failed, and print no error. */
export function mayHideErrors(script: string): boolean {
  const isRedirected = REDIRECTED_LOADER.test(script) || (LOADER.test(script) && REDIRECTED_SCOPE.test(script));
  const isHidden = QUIET.test(script) || (isRedirected && !MERGED_ONLY.test(script));
  return isHidden && (!EXITS_ON_ERROR.test(script) || GOES_ON.test(script));
}

/** Whether the script itself runs a loader whose errors Skep knows. */
export function showsLoader(script: string): boolean {
  return LOADING_CALL.test(script);
}

/** Whether errors may be in the script's output. They can then begin anywhere in a line. */
export function mergesErrors(script: string): boolean {
  return MERGED.test(script);
}
