const SHELL = /(^|\/)(ba)?sh$/;
const PIPE = /(?<!\|)\|(?!\|)/;
/**
 * Runs a shell with pipefail. Arguments: the shell, then its arguments. Debian 12's and Ubuntu's sh lack the option,
 * but those images have bash.
 */
const LAUNCHER = `"$0" -o pipefail -c : 2>/dev/null && exec "$0" -o pipefail "$@"
exec bash --posix -o pipefail "$@"`;

/** Makes `pg_dump | gzip` fail if pg_dump does. Returns the same array unless the command gives a shell a pipeline. */
export function withPipefail(command: readonly string[]): readonly string[] {
  const at = command.findIndex((word) => SHELL.test(word));
  const hasPipe = at !== -1 && command.slice(at).some((word) => PIPE.test(word));
  return hasPipe ? command.toSpliced(at, 0, '/bin/sh', '-c', LAUNCHER) : command;
}

/** Ends the message of a command's failure, which the user's own shell may not show. */
export function pipeHintFor(command: readonly string[]): string {
  const hint = ' It runs with pipefail, so a failure inside a pipe counts, unless you write "{ COMMAND || true; }".';
  return command.includes('pipefail') || withPipefail(command) === command ? '' : hint;
}
