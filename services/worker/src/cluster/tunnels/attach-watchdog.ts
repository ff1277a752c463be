// A process that shares a container's attached socket, so that the socket outlasts a crash of the worker.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { timeoutSignal } from '@skep/ports';

/** How often the watchdog checks that its container runs. One that never starts would keep it forever. */
const CHECK_PERIOD_MS = 60_000;
const RELEASE_MS_MAX = 10_000;

/**
 * A shell reads input states until the worker closes the pipe. It starts Node.js only if the last state is not
 * `unneeded`, so a normal run costs no second Node.js process.
 */
const WAIT_SCRIPT = `trap '' HUP INT TERM; input=; while read -r line; do input=$line; done
[ "$input" = unneeded ] || exec "$1" -e "$WATCHDOG_SOURCE" "$2" "$3" "$input"`;
/** Leaves the worker's systemd unit if it can, because "systemctl kill" and systemd-oomd end all of its processes. */
const SCOPE_SCRIPT = `scope="systemd-run --scope --quiet --collect --description=$0"
[ -n "$INVOCATION_ID" ] && timeout 5 $scope true && exec $scope "$@"; exec "$@"`;
const PROCESS_NAME = 'skep-attach-watchdog';

/** How much of its input the container has. `unneeded`: the engine has ended the streams. */
type InputState = 'partial' | 'complete' | 'unneeded';

export interface AttachWatchdog {
  /** Sends the input's state to the watchdog, and calls `done` once it is written to the pipe. */
  note(input: InputState, done?: () => void): void;
  /** Makes it act as if the worker had exited. Resolves when it has ended the run, if it must, or at a deadline. */
  release(): Promise<void>;
}

/** Pauses the socket. Rejects if the process cannot start. */
export async function startWatchdog(socket: Socket, enginePath: string, containerId: string): Promise<AttachWatchdog> {
  const script = `(${endAbandonedRun.toString()})(${CHECK_PERIOD_MS}, ...process.argv.slice(1))`;
  const command = ['sh', '-c', WAIT_SCRIPT, PROCESS_NAME, process.execPath, enginePath, containerId];
  const child = spawn('sh', ['-c', SCOPE_SCRIPT, PROCESS_NAME, ...command], {
    env: { ...process.env, WATCHDOG_SOURCE: script },
    stdio: ['pipe', 'ignore', 'ignore', socket],
    detached: true,
  });
  await once(child, 'spawn');
  child.stdin?.on('error', () => undefined);
  let isComplete = false;
  return {
    note: (input, done) => {
      isComplete = input === 'complete';
      child.stdin?.write(`${input}\n`, () => done?.());
    },
    release: async () => {
      child.stdin?.end();
      if (!isComplete) await once(child, 'exit', { signal: timeoutSignal(RELEASE_MS_MAX) }).catch(() => undefined);
      child.unref();
    },
  };
}

/**
 * An engine turns a closed socket into a normal end of input, at which an import would commit the part that it has. So
 * a run whose input is cut off is killed first. A terminal's input never ends, so such a run is stopped. Any other run
 * goes on. If it has input, the socket stays open to its end, because the engine would drop what is still unread.
 *
 * Runs from its source text in the other process, so it must refer to nothing outside itself.
 */
async function endAbandonedRun(
  periodMs: number,
  socketPath: string,
  containerId: string,
  input: string,
): Promise<void> {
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
  type Inspection = Partial<Record<'Config' | 'State', { readonly Tty?: boolean; readonly Running?: boolean }>>;
  const inspect = async (): Promise<Inspection> => JSON.parse(await call('GET', 'json')) as Inspection;
  setInterval(() => void inspect().then(({ State }) => State?.Running === true || exit()), periodMs);
  // Unread output would keep the container from ending. The output ends when the container has.
  const socket = new InheritedSocket({ fd: 3, allowHalfOpen: true }).on('end', exit).on('error', exit).resume();
  const hasTerminal = (await inspect()).Config?.Tty === true;
  if (!hasTerminal && input !== 'partial') return input === 'complete' ? void socket.end() : exit();
  // Repeat until the output ends, because stopping a container that has not started yet has no effect.
  for (; ; await delay(250)) await call('POST', hasTerminal ? 'stop' : 'kill');
}
