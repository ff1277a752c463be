import { setTimeout as sleep } from 'node:timers/promises';
import { formatSshAddress, type SshAddress } from './address.ts';
import { RootProcess } from './root-process.ts';
import { readSettings, type SshSettings, timeoutOptions } from './settings.ts';
import { findSharing, identifySocket, inTurn, retire, type Sharing } from './sharing.ts';

/** A shared connection that is silent for this long has probably not survived a suspend or a change of network. */
const SHARED_SILENCE_MS = 3_000;
/** "ufw limit" refuses the sixth connection in 30 s. Refused ones count too, so trying sooner prolongs the block. */
const RATE_LIMIT_S = 31;
/** Matches a connection that the machine refused, as ssh or a jump host reports it. */
const REFUSED = /(port \d+|connect failed): Connection refused/;
const CANNOT_SHARE = /muxserver_listen|unix_listener|Failed to connect to new control master/;

export interface LoginOptions {
  /** Ends a login that is in progress. */
  readonly signal?: AbortSignal | undefined;
  /** Told why a login pauses. Without it, a refused login fails at once. */
  readonly onWait?: ((line: string) => void) | undefined;
  /** Called when `ssh` has been started. */
  readonly onSpawn?: (() => void) | undefined;
  /** Called when sshd has answered a new login, after which `ssh` may prompt the user. */
  readonly onContact?: (() => void) | undefined;
  /** Never prompts, prints or pauses. */
  readonly isUnattended?: boolean | undefined;
}

/** How `ssh` reaches an account. */
export interface Account {
  readonly settings: SshSettings;
  readonly sharing: Sharing | undefined;
}

export async function readAccount(address: SshAddress): Promise<Account> {
  const settings = await readSettings(address);
  return { settings, sharing: await findSharing(address, settings) };
}

/**
 * Starts a program as root, over a shared login where possible. The program may be started more than once, so it must
 * change nothing before its first input, which only the returned process gets. Throws SshError.
 */
export async function startAsRoot(
  address: SshAddress,
  program: readonly string[],
  { signal, onWait, onSpawn, onContact, isUnattended = false }: LoginOptions,
  account?: Account,
): Promise<RootProcess> {
  const { settings, sharing } = account ?? (await readAccount(address));
  const common = [...timeoutOptions(settings), ...(isUnattended ? ['BatchMode=yes'] : [])];
  const start = (options: readonly string[], silenceMs?: number): Promise<RootProcess> =>
    RootProcess.start(address, program, {
      options: [...common, ...options],
      silenceMs,
      signal,
      onSpawn,
      onContact,
      isUnattended,
    });
  const logIn = async (): Promise<RootProcess> => {
    if (sharing === undefined) return start([]);
    const socket = identifySocket(sharing);
    if (socket !== undefined) {
      // If sshd allows no more sessions, each ssh would log in by itself. This option makes it fail instead.
      const reused = await start(sharing.isOurs ? [...sharing.options, 'ProxyCommand=false'] : [], SHARED_SILENCE_MS);
      if (reused.hasLoggedIn) return reused;
      if (!sharing.isOurs) return reused.isSilent ? start(['ControlPath=none']) : reused;
      await retire(sharing, socket);
    }
    const fresh = await inTurn(sharing, () => start(sharing.options), signal);
    return !fresh.hasStarted && CANNOT_SHARE.test(fresh.errors) ? start(['ControlPath=none']) : fresh;
  };
  let started = await logIn();
  if (!started.hasStarted && !isUnattended && onWait !== undefined && REFUSED.test(started.errors)) {
    const problem = `${formatSshAddress(address)} refused the SSH connection.`;
    onWait(`${problem} Trying again in ${RATE_LIMIT_S} s, in case a firewall limits logins, as "ufw limit" does.`);
    await sleep(RATE_LIMIT_S * 1_000, undefined, { signal });
    started = await logIn();
  }
  if (started.hasStarted) return started;
  throw started.failure();
}
