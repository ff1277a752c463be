// Finds out where a revision comes from. What cannot be found out is left out, and is no error.
import { execFile } from 'node:child_process';
import type { GitCommit, RevisionOrigin } from '@skep/contracts';
import { normaliseOrigin, REVISION_MESSAGE_LENGTH_MAX } from '@skep/objects';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { parseSshUrl, sshTarget } from '../../ssh/address.ts';

/** Enough for the status of a large working tree. */
const PROGRAM_TIMEOUT_MS = 10_000;

interface OriginSources {
  /** The manager's. */
  readonly address: string;
  /** The project's. */
  readonly folder?: string;
  readonly message?: string | undefined;
}

export async function readOrigin(
  { address, folder, message = '' }: OriginSources,
  terminal: Terminal,
): Promise<RevisionOrigin | undefined> {
  const [commit, login] = await Promise.all([
    folder === undefined ? undefined : readCommit(folder),
    readLogin(address, terminal),
  ]);
  if (message.length > REVISION_MESSAGE_LENGTH_MAX) {
    warn(terminal, `--message is cut to ${REVISION_MESSAGE_LENGTH_MAX} characters.`);
  }
  return normaliseOrigin({ commit, login, message });
}

async function readCommit(folder: string): Promise<GitCommit | undefined> {
  const git = ['-C', folder, '--no-optional-locks', '-c', 'core.fsmonitor='];
  const head = await outputOf('git', [...git, 'log', '-1', '--no-show-signature', '--format=%H%n%s']);
  if (head === undefined) return undefined;
  const [id = '', subject = ''] = head.split('\n');
  // Untracked files reach builds too. A tree whose status is unknown does not pass for a clean one.
  const status = await outputOf('git', [...git, 'status', '--porcelain', '--untracked-files=normal']);
  return { id, subject, dirty: status !== '' };
}

/** The account with which this command, or the shell that runs it, has logged in to the manager's machine. */
async function readLogin(address: string, { environment }: Terminal): Promise<string | undefined> {
  if (address.startsWith('unix:'))
    return environment['SUDO_USER'] ?? (environment['SSH_CONNECTION'] && environment['USER']);
  const account = parseSshUrl(address)?.address;
  if (account?.user !== '') return account?.user;
  // This prints the user's settings for the host, and does not connect.
  const settings = await outputOf('ssh', ['-G', ...sshTarget(account)]);
  return /^user (.+)$/m.exec(settings ?? '')?.[1];
}

/** Undefined if the program is missing, fails or takes too long. */
function outputOf(program: string, args: readonly string[]): Promise<string | undefined> {
  return new Promise((resolve) => {
    execFile(program, args, { timeout: PROGRAM_TIMEOUT_MS }, (error, stdout) => resolve(error ? undefined : stdout));
  });
}
