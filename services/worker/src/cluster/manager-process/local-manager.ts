import { readFile } from 'node:fs/promises';
import { RpcChannel } from '@skep/adapter-grpc';
import { problemFileBeside } from '@skep/base';
import type { LocalNodeMethods, NodeDescription } from '@skep/contracts';
import type { Clock, RpcClient } from '@skep/ports';

/** One that listens answers this at once. */
const STATUS_DEADLINE_MS = 2_000;
/** To be added to the raft configuration; asked again when it takes longer. */
const TAKE_UP_DEADLINE_MS = 30_000;
/** Leadership is handed over, and calls under way may finish. */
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

/** The manager process on this machine, by its local socket. */
export class LocalManager {
  readonly socketPath: string;

  constructor(socketPath: string) {
    this.socketPath = socketPath;
  }

  /** Whether there is one. */
  async answers(signal: AbortSignal): Promise<boolean> {
    try {
      await this.call((client) => client.getLocalStatus({}, { deadlineMs: STATUS_DEADLINE_MS, signal }));
      return true;
    } catch {
      return false;
    }
  }

  /** Why it does not serve, if it has left a reason. */
  async describe(): Promise<Pick<NodeDescription, 'managerProblem'>> {
    const managerProblem = await readFile(problemFileBeside(this.socketPath), 'utf8').catch(() => '');
    return managerProblem === '' ? {} : { managerProblem };
  }

  /** Has it work as the manager that the machine's identity says it is. One that does so already goes on. */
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

  /** Has it leave its cluster. Rejects with RpcError `failed-precondition` when that needs force. */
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
