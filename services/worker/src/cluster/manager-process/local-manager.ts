import { readFile } from 'node:fs/promises';
import { RpcChannel } from '@skep/adapter-grpc';
import { problemFileBeside } from '@skep/base';
import type { LocalNodeMethods, NodeDescription } from '@skep/contracts';
import type { Clock, RpcClient } from '@skep/ports';

/** Short, because a running manager answers a status request at once. */
const STATUS_DEADLINE_MS = 2_000;
/** How long the manager may take to join the Raft group. After that, the role controller asks it again. */
const TAKE_UP_DEADLINE_MS = 30_000;
/** Long enough for the manager to hand over leadership and finish its open calls. */
const LEAVE_DEADLINE_MS = 30_000;
/** How long a started process may take to listen. An emulated machine needs 25 s, and "init" waits 60 s in all. */
export const LISTEN_TIMEOUT_MS = 45_000;
const LISTEN_POLL_MS = 200;

/** Resolves once the manager process answers. Rejects if it does not within `timeoutMs`. */
export async function untilListening(
  manager: Pick<LocalManager, 'answers' | 'socketPath'>,
  { clock, timeoutMs, signal }: { readonly clock: Clock; readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<void> {
  const endMs = clock.monotonicMs() + timeoutMs;
  while (!(await manager.answers(signal))) {
    signal.throwIfAborted();
    if (clock.monotonicMs() >= endMs) throw new Error(`no manager process listens on ${manager.socketPath}`);
    await clock.sleep(LISTEN_POLL_MS, signal);
  }
}

/** A client for the manager process on this machine, over its Unix socket. */
export class LocalManager {
  readonly socketPath: string;

  constructor(socketPath: string) {
    this.socketPath = socketPath;
  }

  /** Whether a manager process answers on the socket. */
  async answers(signal: AbortSignal): Promise<boolean> {
    try {
      await this.call((client) => client.getLocalStatus({}, { deadlineMs: STATUS_DEADLINE_MS, signal }));
      return true;
    } catch {
      return false;
    }
  }

  /** Reads why the manager does not serve, from the file that it leaves beside its socket in that case. */
  async describe(): Promise<Pick<NodeDescription, 'managerProblem'>> {
    const managerProblem = await readFile(problemFileBeside(this.socketPath), 'utf8').catch(() => '');
    return managerProblem === '' ? {} : { managerProblem };
  }

  /** Tells the process to act as a manager with the machine's saved identity. Does nothing if it already does. */
  async takeUp(signal: AbortSignal): Promise<void> {
    const request = { managerAddresses: [], token: '', advertiseAddress: '', listenAddress: '' };
    await this.call((client) => client.join(request, { deadlineMs: TAKE_UP_DEADLINE_MS, signal }));
  }

  /** The node's private key; undefined while the manager is locked or does not answer. */
  async nodeKey(signal: AbortSignal): Promise<string | undefined> {
    try {
      return (await this.call((client) => client.getNodeKey({}, { deadlineMs: STATUS_DEADLINE_MS, signal })))
        .privateKey;
    } catch {
      return undefined;
    }
  }

  /** Tells the manager to leave its cluster. Rejects with RpcError `failed-precondition` if that needs `force`. */
  async leave(force: boolean): Promise<void> {
    await this.call((client) => client.leave({ force }, { deadlineMs: LEAVE_DEADLINE_MS }));
  }

  private async call<T>(ask: (client: RpcClient<LocalNodeMethods>) => Promise<T>): Promise<T> {
    const channel = new RpcChannel({ address: `unix://${this.socketPath}`, keepConnected: false });
    try {
      return await ask(channel.client<LocalNodeMethods>('LocalNode'));
    } finally {
      channel.close();
    }
  }
}
