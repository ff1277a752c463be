// A process that shares a container's attached socket, so that the socket outlasts a crash of the worker.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';

/** A container that has yet to start cannot be ended, so the watchdog tries for this long. */
const ATTEMPTS_MS_MAX = 10 * 60_000;
const RELEASE_MS_MAX = 10_000;

/** A shell waits for the worker's last word, so that the usual run starts no second Node.js. */
const WAIT_SCRIPT = `trap '' HUP INT TERM; input=; while read -r line; do input=$line; done
[ "$input" = unneeded ] || exec "$@" "$input"`;

/** How much of its input the container has. `unneeded`: it has exited. */
type InputState = 'partial' | 'complete' | 'unneeded';

export interface AttachWatchdog {
  /** Calls `done` once the watchdog will know it. */
  note(input: InputState, done?: () => void): void;
  /** Makes it act as if the worker had exited. Resolves when it has, or after a deadline. */
  release(): Promise<unknown>;
}

/** Pauses the socket. Rejects if the process cannot start. */
export async function startWatchdog(socket: Socket, enginePath: string, containerId: string): Promise<AttachWatchdog> {
  const script = `(${endAbandonedRun.toString()})(${ATTEMPTS_MS_MAX}, ...process.argv.slice(1))`;
  const command = [process.execPath, '-e', script, enginePath, containerId];
  const child = spawn('sh', ['-c', WAIT_SCRIPT, 'skep-attach-watchdog', ...command], {
    stdio: ['pipe', 'ignore', 'ignore', socket],
    detached: true,
  });
  await once(child, 'spawn');
  child.stdin?.on('error', () => undefined);
  return {
    note: (input, done) => void child.stdin?.write(`${input}\n`, () => done?.()),
    release: () => {
      child.stdin?.end();
      return once(child, 'exit', { signal: AbortSignal.timeout(RELEASE_MS_MAX) }).catch(() => child.unref());
    },
  };
}

/**
 * An engine turns a closed socket into a normal end of input, at which an import would commit the part that it has. So
 * a run whose input is cut off is killed first. A terminal's input never ends, so such a run is stopped. Any other run
 * goes on.
 *
 * Runs from its source text in the other process, so it must refer to nothing outside itself.
 */
async function endAbandonedRun(limitMs: number, socketPath: string, containerId: string, input: string): Promise<void> {
  const { Socket: InheritedSocket } = process.getBuiltinModule('node:net');
  const { request } = process.getBuiltinModule('node:http');
  const { text } = process.getBuiltinModule('node:stream/consumers');
  const { setTimeout: delay } = process.getBuiltinModule('node:timers/promises');
  const exit = (): never => process.exit();
  const call = (method: string, action: string): Promise<string> =>
    new Promise<string>((resolve, reject) => {
      const path = `/containers/${containerId}/${action}`;
      request({ socketPath, method, path }, (reply) => resolve(text(reply)))
        .on('error', reject)
        .end();
    }).catch(() => '{}');
  setTimeout(exit, limitMs);
  // Unread output would keep the container from ending. The output ends when the container has.
  new InheritedSocket({ fd: 3, allowHalfOpen: true }).on('end', exit).on('error', exit).resume();
  const { Config } = JSON.parse(await call('GET', 'json')) as { readonly Config?: { readonly Tty: boolean } };
  if (Config?.Tty !== true && input !== 'partial') exit();
  for (; ; await delay(250)) await call('POST', Config?.Tty === true ? 'stop' : 'kill');
}
