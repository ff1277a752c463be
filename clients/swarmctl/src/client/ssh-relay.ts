import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { PassThrough, type Readable, type Writable } from 'node:stream';
import { CliError } from '../cli/cli-error.ts';

const REMEDY = 'Connect as root to a manager, with OpenSSH 9.4 or newer on this machine.';

interface SshProcess {
  readonly child: ChildProcessByStdio<Writable, Readable, null>;
  /** Holds what the manager sends until a connection reads it. */
  readonly output: PassThrough;
}

/** A local named pipe whose connections each go through the standard input and output of an "ssh -W". */
export class SshRelay {
  private readonly sshArguments: readonly string[];
  private readonly server = createServer((socket) => this.relay(socket));
  private readonly started: SshProcess[] = [];
  /** Has already reached the manager, and serves the first connection, so that ssh asks for a password only once. */
  private spare: SshProcess | undefined;

  private constructor(sshArguments: readonly string[]) {
    this.sshArguments = sshArguments;
  }

  /** Resolves once the manager at `address` has answered. Throws CliError `unreachable` if it does not. */
  static async open(
    pipe: string,
    sshArguments: readonly string[],
    address: string,
    { timeoutMs }: { readonly timeoutMs: number },
  ): Promise<SshRelay> {
    const relay = new SshRelay(sshArguments);
    try {
      const first = relay.startSsh();
      await untilFirstByte(first, timeoutMs);
      relay.spare = first;
      await once(relay.server.listen(pipe), 'listening');
      return relay;
    } catch (cause) {
      relay.close();
      throw new CliError('unreachable', `Cannot reach ${address}: ${(cause as Error).message}. ${REMEDY}`, { cause });
    }
  }

  close(): void {
    this.server.close();
    for (const { child } of this.started) child.kill();
  }

  private startSsh(): SshProcess {
    const child = spawn('ssh', this.sshArguments, { stdio: ['pipe', 'pipe', 'inherit'] });
    const ssh = { child, output: child.stdout.pipe(new PassThrough()) };
    // Either failure ends the output, and with it the connection.
    child.on('error', () => undefined);
    child.stdin.on('error', () => undefined);
    this.started.push(ssh);
    return ssh;
  }

  private relay(socket: Socket): void {
    const { child, output } = this.spare ?? this.startSsh();
    this.spare = undefined;
    socket.on('error', () => undefined).once('close', () => child.kill());
    output.pipe(socket).pipe(child.stdin);
  }
}

/** In HTTP/2 the server speaks first. */
function untilFirstByte({ child }: SshProcess, timeoutMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error('ssh did not connect in time')), timeoutMs).unref();
    child.stdout.once('data', () => resolve());
    child.once('error', (error) => reject(new Error(`ssh did not start (${error.message})`)));
    child.once('exit', (code) => reject(new Error(`ssh exited with code ${code}`)));
  });
}
