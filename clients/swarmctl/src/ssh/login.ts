import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatSshAddress, type SshAddress } from './address.ts';
import { RootProcess } from './root-process.ts';
import { readSettings, timeoutOptions } from './settings.ts';
import { findSharing, inTurn, retire } from './sharing.ts';

/** A shared connection that is silent for this long has probably not survived a suspend or a change of network. */
const SHARED_SILENCE_MS = 3_000;
/** "ufw limit" refuses the sixth connection in 30 s. Refused ones count too, so trying sooner prolongs the block. */
const RATE_LIMIT_S = 31;
/** By the machine itself, or as a jump host reports it. */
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

/**
 * Starts a program as root, over a shared login where possible. The program may be started more than once, so it must
 * change nothing before its first input, which only the returned process gets. Throws SshError.
 */
export async function startAsRoot(
  address: SshAddress,
  program: readonly string[],
  { signal, onWait, onSpawn, onContact, isUnattended = false }: LoginOptions,
): Promise<RootProcess> {
  const settings = await readSettings(address);
  const sharing = await findSharing(address, settings);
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
    const isReused = existsSync(sharing.controlPath);
    const first = await start(sharing.options, isReused ? SHARED_SILENCE_MS : undefined);
    if (first.hasStarted) return first;
    const isStale = isReused && first.isSilent;
    if (isStale && sharing.isOurs) return retire(sharing).then(() => start(sharing.options));
    return isStale || CANNOT_SHARE.test(first.errors) ? start(['ControlPath=none']) : first;
  };
  let started = await inTurn(sharing, logIn, signal);
  if (!started.hasStarted && !isUnattended && onWait !== undefined && REFUSED.test(started.errors)) {
    const problem = `${formatSshAddress(address)} refused the SSH connection.`;
    onWait(`${problem} Trying again in ${RATE_LIMIT_S} s, in case a firewall limits logins, as "ufw limit" does.`);
    await sleep(RATE_LIMIT_S * 1_000, undefined, { signal });
    started = await inTurn(sharing, logIn, signal);
  }
  if (started.hasStarted) return started;
  throw started.failure();
}
