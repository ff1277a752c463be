import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import path from 'node:path';
import { addAbortSignal, Duplex, type Readable, type Writable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { problemFileBeside } from '@skep/base';
import { CliError } from '../cli/cli-error.ts';
import { describeLastProblem } from '../client/absent-manager.ts';
import { formatSshAddress, type SshAddress, sshTarget } from './address.ts';
import type { KeptLogins } from './kept-logins.ts';
import { type LoginOptions, readAccount, startAsRoot } from './login.ts';
import { Relay, speaksFirst } from './relay.ts';
import { LOGIN_TIMEOUT_MS, nodeProgram, SshError } from './root-process.ts';
import { control, socketParents } from './sharing.ts';
import { StandingForward } from './standing-forward.ts';

const LOOK_PERIOD_MS = 20;
/** A manager that takes longer than this to greet has stalled. */
const GREETING_TIMEOUT_MS = 15_000;
/** No manager's greeting begins with this byte, since HTTP/2 begins with the length of a short frame. */
const PROBLEM_MARK = 1;
/** Connects its input and output to a socket. If nobody listens, it prints the mark and the manager's problem file. */
const RELAY_PROGRAM = `const socket = require("net").connect(process.argv[1]);
  socket.on("error", (error) => error.syscall === "connect" && require("fs").readFile(process.argv[2], (_, text) =>
    text && process.stdout.write(String.fromCharCode(${PROBLEM_MARK}) + text)));
  socket.on("close", () => process.stdin.destroy());
  process.stdin.on("end", () => process.exit()).pipe(socket).pipe(process.stdout)`;

export interface TunnelOptions extends LoginOptions {
  readonly kept?: KeptLogins | undefined;
  /** Called when no prompt can follow any more, before the wait for the manager's greeting. */
  readonly onLogin?: () => void;
}

type DialOptions = TunnelOptions & { readonly signal: AbortSignal };

/** A local socket that leads to a remote one. */
export interface Tunnel {
  readonly socketPath: string;
  close(): void;
}

interface Closable {
  close(): void;
}

interface FarEnd {
  readonly address: SshAddress;
  readonly socketPath: string;
}

/**
 * Reaches a manager's socket through the user's `ssh`, with its settings, keys and prompts. It runs a relay as root,
 * which needs no port forwarding. An account that cannot do that, or a machine without Skep's package, gets forwarding.
 * Throws CliError `unreachable` if it cannot connect.
 */
export async function openTunnel(there: FarEnd, options: TunnelOptions = {}): Promise<Tunnel> {
  const closed = new AbortController();
  const { signal } = closed;
  const abort = (): void => closed.abort();
  options.signal?.throwIfAborted();
  // On Windows neither ssh nor Node.js has unix sockets, and a forwarded TCP port would be open to every local user.
  const directory = process.platform === 'win32' ? undefined : makeSocketDirectory();
  const socketPath = directory ? path.join(directory, 'manager.sock') : `//./pipe/swarmctl-${randomUUID()}`;
  const remove = (): void => {
    process.off('exit', remove);
    if (directory) rmSync(directory, { recursive: true, force: true });
  };
  // A broken pipe ends the process without closing the tunnel.
  process.once('exit', remove);
  options.signal?.addEventListener('abort', abort);
  try {
    let dialing: DialOptions = { ...options, signal };
    const dial = (): Promise<Duplex> => dialAsRoot(there, dialing);
    const opened: Closable = await Relay.open(socketPath, dial).catch((error: unknown) => {
      if (!(error instanceof SshError) || error.stage === 'login') throw error;
      const forwarded = directory
        ? forward(socketPath, there, dialing)
        : Relay.open(socketPath, () => dialForwarded(there, dialing));
      return forwarded.catch((cause: Error) => {
        throw new CliError('unreachable', `${cause.message}\n${error.message}`, { cause });
      });
    });
    dialing = { kept: options.kept, onWait: options.onWait, signal };
    return { socketPath, close: () => (opened.close(), abort(), remove()) };
  } catch (error) {
    remove();
    throw error;
  } finally {
    options.signal?.removeEventListener('abort', abort);
  }
}

function makeSocketDirectory(): string {
  for (const parent of socketParents()) {
    try {
      return mkdtempSync(path.join(parent, 'swarmctl-'));
    } catch {
      // After "su", the variables may name another user's directories.
    }
  }
  throw new CliError('failed', 'Cannot create a socket in /tmp. Set TMPDIR to a writable directory with a short path.');
}

async function dialAsRoot(there: FarEnd, options: DialOptions): Promise<Duplex> {
  const { address, socketPath } = there;
  const stream = await (options.kept?.dial(address, { path: socketPath }, options) ?? dialOnce(there, options));
  options.onLogin?.();
  if (!(await speaksFirst(addAbortSignal(options.signal, stream), GREETING_TIMEOUT_MS))) {
    throw unreachable(there, `no manager answers on ${there.socketPath}. Name a manager, or check its skep-manager`);
  }
  const greeting = stream.read() as Buffer;
  if (greeting[0] === PROBLEM_MARK) {
    stream.destroy();
    throw unreachable(there, describeLastProblem(greeting.subarray(1).toString().replace(/\.$/, '')));
  }
  stream.unshift(greeting);
  return stream;
}

async function dialOnce({ address, socketPath }: FarEnd, options: DialOptions): Promise<Duplex> {
  const account = await readAccount(address);
  const standing = StandingForward.of(account, socketPath);
  const forwarded = await standing?.dial(options);
  if (forwarded !== undefined) return forwarded;
  const relay = nodeProgram(RELAY_PROGRAM, socketPath, problemFileBeside(socketPath));
  const stream = (await startAsRoot(address, relay, options, account)).toStream();
  standing?.setUp();
  return stream;
}

/** Through "ssh -W", which reaches a socket from OpenSSH 9.4 on. */
export async function dialForwarded(there: FarEnd, options: LoginOptions = {}): Promise<Duplex> {
  const ssh = spawnForwarder(['-W', there.socketPath], there, options);
  const stream = Duplex.from({ readable: ssh.stdout, writable: ssh.stdin }).once('close', () => ssh.kill());
  ssh.on('error', () => stream.destroy());
  if (await speaksFirst(stream, LOGIN_TIMEOUT_MS)) return stream;
  throw unreachable(there, 'forwarding to its socket failed. That needs OpenSSH 9.4 or newer on this machine');
}

async function forward(localPath: string, there: FarEnd, options: DialOptions): Promise<Closable> {
  const { signal } = options;
  const forwarding = ['-L', `${localPath}:${there.socketPath}`];
  const { sharing } = await readAccount(there.address);
  let end = '';
  let close: () => void;
  if (sharing !== undefined && (await control(sharing, 'forward', ...forwarding))) {
    close = () => void control(sharing, 'cancel', ...forwarding);
  } else {
    const ssh = spawnForwarder(['-N', '-o', 'ExitOnForwardFailure=yes', ...forwarding], there, options);
    ssh.once('error', (error) => (end = `ssh did not start (${error.message})`));
    ssh.once('exit', (code) => (end ||= `ssh exited with code ${code}`));
    close = () => void ssh.kill();
  }
  const triedUntil = performance.now() + LOGIN_TIMEOUT_MS;
  while (end === '' && !signal.aborted) {
    // ssh accepts local connections even if nothing listens at the remote end, so only a greeting proves the tunnel.
    let isOpen = false;
    const socket = addAbortSignal(
      signal,
      connect(localPath, () => (isOpen = true)),
    );
    const isAnswered = await speaksFirst(socket, LOGIN_TIMEOUT_MS);
    socket.destroy();
    if (isAnswered) return { close };
    if (isOpen) end = 'the remote socket is not listening, or this user cannot open it';
    else if (performance.now() > triedUntil) end = 'ssh did not connect in time';
    else await delay(LOOK_PERIOD_MS);
  }
  close();
  throw unreachable(there, end);
}

function spawnForwarder(
  flags: readonly string[],
  { address }: FarEnd,
  { signal, isUnattended = false }: LoginOptions,
): ChildProcessByStdio<Writable, Readable, null> {
  const args = [...flags, ...(isUnattended ? ['-o', 'BatchMode=yes'] : []), ...sshTarget(address)];
  return spawn('ssh', args, { stdio: ['pipe', 'pipe', isUnattended ? 'ignore' : 'inherit'], signal });
}

function unreachable({ address }: FarEnd, reason: string): CliError {
  return new CliError('unreachable', `Cannot reach ssh://${formatSshAddress(address)}: ${reason}.`);
}
