import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { CliError } from '../cli/cli-error.ts';
import { formatSshAddress, type SshAddress, sshTarget } from './address.ts';
import { Relay, speaksFirst } from './relay.ts';
import { LOGIN_TIMEOUT_MS, quote, RootShell, SshError } from './root-shell.ts';

const LOOK_PERIOD_MS = 20;
/** A manager that takes longer than this to greet has stalled. */
const GREETING_TIMEOUT_MS = 15_000;
const NODE = '/usr/lib/skep/bin/node';
/** Connects its input and output to a socket, once it has read one byte. */
const RELAY_PROGRAM = `process.stdin.once('data', () => {
  const socket = require('net').connect(process.argv[1]);
  socket.on('error', () => {}).on('close', () => process.stdin.destroy());
  process.stdin.on('end', () => process.exit()).pipe(socket).pipe(process.stdout);
})`;

/** A local socket that leads to a remote one. */
export interface Tunnel {
  readonly socketPath: string;
  close(): Promise<void>;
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
export async function openTunnel(there: FarEnd): Promise<Tunnel> {
  // On Windows neither ssh nor Node.js has unix sockets, and a forwarded TCP port would be open to every local user.
  const directory = process.platform === 'win32' ? undefined : await mkdtemp(path.join(tmpdir(), 'swarmctl-'));
  const socketPath = directory ? path.join(directory, 'manager.sock') : `//./pipe/swarmctl-${randomUUID()}`;
  const remove = async (): Promise<void> => void (directory && (await rm(directory, { recursive: true, force: true })));
  try {
    const opened: Closable = await Relay.open(socketPath, () => dialAsRoot(there)).catch((error: unknown) => {
      if (!(error instanceof SshError) || error.stage === 'login') throw error;
      const forwarded = directory ? forward(socketPath, there) : Relay.open(socketPath, () => dialForwarded(there));
      return forwarded.catch((cause: Error) => {
        throw new CliError('unreachable', `${cause.message}\n${error.message}`, { cause });
      });
    });
    return { socketPath, close: () => (opened.close(), remove()) };
  } catch (error) {
    await remove();
    throw error;
  }
}

async function dialAsRoot(there: FarEnd): Promise<Duplex> {
  const shell = await RootShell.open(there.address);
  if ((await shell.run(`test -x ${NODE}`)).code !== 0) {
    shell.close();
    throw new SshError('root', `Skep's package is not installed on ${formatSshAddress(there.address)}.`);
  }
  const stream = await shell.exec(`${NODE} -e ${quote(RELAY_PROGRAM)} ${quote(there.socketPath)}`);
  stream.write('\n');
  if (await speaksFirst(stream, GREETING_TIMEOUT_MS)) return stream;
  throw unreachable(there, `no manager answers on ${there.socketPath}. Name a manager, or check its skep-manager`);
}

/** Through "ssh -W", which reaches a socket from OpenSSH 9.4 on. */
export async function dialForwarded(there: FarEnd): Promise<Duplex> {
  const ssh = spawn('ssh', ['-W', there.socketPath, ...sshTarget(there.address)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const stream = Duplex.from({ readable: ssh.stdout, writable: ssh.stdin }).once('close', () => ssh.kill());
  ssh.on('error', () => stream.destroy());
  if (await speaksFirst(stream, LOGIN_TIMEOUT_MS)) return stream;
  throw unreachable(there, 'forwarding to its socket failed. That needs OpenSSH 9.4 or newer on this machine');
}

async function forward(localPath: string, there: FarEnd): Promise<Closable> {
  const options = ['-o', 'ExitOnForwardFailure=yes', '-L', `${localPath}:${there.socketPath}`];
  const ssh = spawn('ssh', ['-N', ...options, ...sshTarget(there.address)], { stdio: ['ignore', 'ignore', 'inherit'] });
  let end = '';
  ssh.once('error', (error) => (end = `ssh did not start (${error.message})`));
  ssh.once('exit', (code) => (end ||= `ssh exited with code ${code}`));
  const triedUntil = performance.now() + LOGIN_TIMEOUT_MS;
  while (end === '') {
    // ssh takes connections at its end of the tunnel whatever is at the other.
    let isOpen = false;
    const socket = connect(localPath, () => (isOpen = true));
    const isAnswered = await speaksFirst(socket, LOGIN_TIMEOUT_MS);
    socket.destroy();
    if (isAnswered) return { close: () => void ssh.kill() };
    if (isOpen) end = 'the remote socket is not listening, or this user cannot open it';
    else if (performance.now() > triedUntil) end = 'ssh did not connect in time';
    else await delay(LOOK_PERIOD_MS);
  }
  ssh.kill();
  throw unreachable(there, end);
}

function unreachable({ address }: FarEnd, reason: string): CliError {
  return new CliError('unreachable', `Cannot reach ssh://${formatSshAddress(address)}: ${reason}.`);
}
