import { execFile } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { CliError } from '../cli/cli-error.ts';
import { repeat } from '../cli/repeat.ts';
import type { SshAddress } from './address.ts';
import { type SshSettings, settingOf, withControlDefaults } from './settings.ts';

/** How long a login outlasts its last command. */
const PERSIST_S = 300;
/**
 * A socket's path has at most 103 bytes on macOS. Our names take up to 38, and `ssh` appends 17 while it binds.
 * It would also expand or split at other characters.
 */
const USABLE_PARENT = /^\/[\w./+-]{0,47}$/;
const CONTROL_TIMEOUT_MS = 2_000;
/** How long commands wait for the one among them that logs in. */
const TURN_MS = 5_000;
const TURN_POLL_MS = 25;

/** OpenSSH's connection sharing, for one account. */
export interface Sharing {
  readonly controlPath: string;
  /** False if the user's configuration has set it up. */
  readonly isOurs: boolean;
  readonly options: readonly string[];
}

/** Where a directory for sockets can be made, the best place first. */
export function socketParents(): readonly string[] {
  return [process.env['XDG_RUNTIME_DIR'] ?? '', tmpdir(), '/tmp'].filter((parent) => USABLE_PARENT.test(parent));
}

/** Undefined if logins are not shared, or if each use needs the user's consent. */
export async function findSharing(address: SshAddress, settings: SshSettings): Promise<Sharing | undefined> {
  const usersPath = settingOf(settings, 'controlpath');
  if (usersPath !== undefined) {
    const isUsedUnasked = ['auto', 'false'].includes(settingOf(settings, 'controlmaster') ?? '');
    return isUsedUnasked ? { controlPath: usersPath, isOurs: false, options: [] } : undefined;
  }
  // OpenSSH for Windows cannot share a connection.
  if (!isSharingWanted() || process.platform === 'win32' || settings.text === '') return undefined;
  const directory = socketParents()
    .map((parent) => path.join(parent, `swarmctl-${process.getuid?.()}`))
    .find(makePrivateDirectory);
  if (directory === undefined) return undefined;
  // Another key, agent or jump host gets another login.
  const identity = createHash('sha256').update(`${settings.text}${process.env['SSH_AUTH_SOCK']}`).digest('hex');
  const controlPath = path.join(directory, identity.slice(0, 16));
  const defaults = `controlmaster auto\ncontrolpath ${controlPath}\ncontrolpersist ${PERSIST_S}`;
  const scratchFile = path.join(directory, randomUUID());
  const merged = await withControlDefaults(address, settings, defaults, scratchFile).catch(() => settings);
  const persist = settingOf(merged, 'controlpersist');
  const isAllowed = settingOf(merged, 'controlmaster') === 'auto' && settingOf(merged, 'controlpath') === controlPath;
  if (!isAllowed || persist === 'no') return undefined;
  const options = ['ControlMaster=auto', `ControlPath=${controlPath}`, `ControlPersist=${persist}`];
  return { controlPath, isOurs: true, options };
}

function isSharingWanted(): boolean {
  const value = process.env['SKEP_SSH_SHARING'] || 'true';
  if (value === 'true' || value === 'false') return value === 'true';
  throw new CliError('usage', `Invalid value "${value}" for SKEP_SSH_SHARING. Expected true or false.`);
}

/** False unless only this user can enter it. Another user may have made it first, to pose as the server. */
function makePrivateDirectory(directory: string): boolean {
  try {
    mkdirSync(directory, { mode: 0o700, recursive: true });
    const stats = lstatSync(directory);
    return stats.isDirectory() && stats.uid === process.getuid?.() && (stats.mode & 0o777) === 0o700;
  } catch {
    return false;
  }
}

/** Of commands that start together, lets one log in first, so that the others find its connection. */
export async function inTurn<T>(sharing: Sharing, logIn: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  if (!sharing.isOurs) return logIn();
  const lock = `${sharing.controlPath}.lock`;
  await repeat({ pauseMs: TURN_POLL_MS, timeoutMs: TURN_MS, signal }, (isLate) => {
    signal?.throwIfAborted();
    return existsSync(sharing.controlPath) || !isTaken(lock) || isLate() ? true : undefined;
  });
  return logIn().finally(() => rmSync(lock, { recursive: true, force: true }));
}

/** Takes the lock if it is free. A command that was interrupted leaves it behind, so it expires. */
function isTaken(lock: string): boolean {
  try {
    mkdirSync(lock);
    return false;
  } catch {
    return Date.now() - (lstatSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? 0) < TURN_MS;
  }
}

/** Sends a request of `ssh -O` to the process that holds the login. Returns whether it was granted. */
export function control({ controlPath }: Sharing, ...request: readonly string[]): Promise<boolean> {
  return new Promise((resolve) => {
    const args = ['-F', '/dev/null', '-S', controlPath, '-O', ...request, 'shared'];
    execFile('ssh', args, { timeout: CONTROL_TIMEOUT_MS }, (error) => resolve(error === null));
  });
}

/** Tells a login's socket from that of its successor. Undefined if there is none. */
export function identifySocket({ controlPath }: Sharing): number | undefined {
  return lstatSync(controlPath, { throwIfNoEntry: false })?.mtimeMs;
}

/** Makes way for a new login, unless another command has. The commands that use the connection keep it. */
export async function retire(sharing: Sharing, socket: number): Promise<void> {
  if (identifySocket(sharing) === socket) await control(sharing, 'stop');
  if (identifySocket(sharing) === socket) rmSync(sharing.controlPath, { force: true });
}
