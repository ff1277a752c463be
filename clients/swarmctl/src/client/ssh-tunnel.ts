import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { CliError } from '../cli/cli-error.ts';
import { SshRelay } from './ssh-relay.ts';

/** Time for a user to type a password, and for a slow machine to answer. */
const OPEN_TIMEOUT_MS = 60_000;
const LOOK_PERIOD_MS = 20;

/** ssh://[user@]host[:port][/path of the socket there] */
interface SshAddress {
  readonly destination: string;
  /** Empty when none was given. */
  readonly port: string;
  readonly socketPath: string;
}

/** Undefined for what is no such address. */
function parseSshAddress(address: string, defaultSocketPath: string): SshAddress | undefined {
  const [, destination, port = '', socketPath = ''] =
    /^ssh:\/\/((?:[^@/:\s-][^@/:\s]*@)?[^@/:\s-][^@/:\s]*)(?::(\d+))?(\/\S*)?$/.exec(address) ?? [];
  if (destination === undefined) return undefined;
  return { destination, port, socketPath: socketPath.length > 1 ? socketPath : defaultSocketPath };
}

/**
 * Runs `use` with a local socket that is forwarded to a remote one by the user's `ssh`, with its settings, keys and
 * prompts.
 * Throws CliError: `usage` for an invalid address, `unreachable` if it cannot connect.
 */
export async function throughSsh<T>(
  address: string,
  defaultSocketPath: string,
  use: (socketPath: string) => Promise<T>,
): Promise<T> {
  const there = parseSshAddress(address, defaultSocketPath);
  if (there === undefined) {
    throw new CliError('usage', `Invalid value "${address}" for --host. Expected ssh://[user@]host[:port][/path].`);
  }
  // Without a port the user's settings for the host say which.
  const target = [...(there.port === '' ? [] : ['-p', there.port]), there.destination];
  if (process.platform === 'win32') {
    // Neither ssh nor Node.js has unix sockets there, and a forwarded TCP port would be open to every local user.
    const pipe = `//./pipe/swarmctl-${randomUUID()}`;
    const relay = await SshRelay.open(pipe, ['-W', there.socketPath, ...target], address, {
      timeoutMs: OPEN_TIMEOUT_MS,
    });
    return await use(pipe).finally(() => relay.close());
  }
  const directory = await mkdtemp(path.join(tmpdir(), 'swarmctl-'));
  const socketPath = path.join(directory, 'manager.sock');
  const options = ['-o', 'ExitOnForwardFailure=yes', '-L', `${socketPath}:${there.socketPath}`];
  const ssh = spawn('ssh', ['-N', ...options, ...target], { stdio: ['ignore', 'ignore', 'inherit'] });
  try {
    await untilAnswered(ssh, socketPath, address);
    return await use(socketPath);
  } finally {
    ssh.kill();
    await rm(directory, { recursive: true, force: true });
  }
}

async function untilAnswered(ssh: ChildProcess, socketPath: string, address: string): Promise<void> {
  let end = '';
  ssh.once('error', (error) => {
    end = `ssh did not start (${error.message})`;
  });
  ssh.once('exit', (code) => {
    end ||= `ssh exited with code ${code}`;
  });
  const triedUntil = performance.now() + OPEN_TIMEOUT_MS;
  while (end === '') {
    const answer = await firstAnswer(socketPath);
    if (answer === 'answered') return;
    if (answer === 'closed') {
      end =
        'the remote socket is not listening, or this user cannot open it. ' +
        'Start the manager, or connect as ssh://root@HOST';
    } else if (performance.now() > triedUntil) end = 'ssh did not connect in time';
    else await delay(LOOK_PERIOD_MS);
  }
  throw new CliError('unreachable', `Cannot reach ${address}: ${end}.`);
}

/**
 * ssh takes connections to its end of the tunnel whatever is at the other. A manager speaks first, as HTTP/2 has it: so
 * the first byte says that it is there.
 */
function firstAnswer(socketPath: string): Promise<'answered' | 'closed' | 'not-open'> {
  return new Promise((resolve) => {
    const socket = connect(socketPath);
    let isOpen = false;
    socket.setTimeout(OPEN_TIMEOUT_MS, () => socket.destroy());
    socket.once('connect', () => {
      isOpen = true;
    });
    socket.once('data', () => {
      resolve('answered');
      socket.destroy();
    });
    socket.once('error', () => undefined);
    socket.once('close', () => resolve(isOpen ? 'closed' : 'not-open'));
  });
}
