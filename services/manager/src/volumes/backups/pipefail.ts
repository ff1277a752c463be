import { hasPipe } from '@skep/objects';

/** The exit code of a program that SIGPIPE has ended. */
const BROKEN_PIPE = 141;

/** Arguments: the script. Debian 12's dash has no pipefail, so there bash runs it, with similar braces and `echo`. */
const WITH_PIPEFAIL = `
if (set -o pipefail) 2>/dev/null; then /bin/sh -o pipefail -c "$1"
elif command -v bash >/dev/null; then bash +B -O xpg_echo -o pipefail -c "$1"
else /bin/sh -c "$1"; fi`;

/**
 * Makes a command such as `pg_dump | gzip` fail if any of its programs does. Otherwise an empty archive would pass for
 * a backup, and retention would remove the good ones. It changes only what a string in a stack file becomes.
 */
export function withPipefail(command: readonly string[]): readonly string[] {
  const [shell, flag, script = ''] = command;
  if (shell !== '/bin/sh' || flag !== '-c' || command.length !== 3 || !hasPipe(script)) return command;
  // A reader such as `head` may end early on purpose. In a longer script, that failure may have skipped other commands.
  const isOnePipeline = !/[;\n]|&&|\|\|/.test(script.trim());
  const ending = isOnePipeline ? `\ncode=$?; [ $code = ${BROKEN_PIPE} ] || exit $code` : '';
  return [shell, flag, `${WITH_PIPEFAIL}${ending}`, 'sh', script];
}
