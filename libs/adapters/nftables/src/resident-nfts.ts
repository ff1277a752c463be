import { readlink } from 'node:fs/promises';
import type { CommandResult, FilterNamespace, Logger } from '@skep/ports';
import { ResidentNft } from './resident-nft.ts';

/** Each resident nft takes 1.4 MB, or 4 MB with 1,000 services. Further containers use one process per command. */
const RESIDENTS_MAX = 128;

/** A resident ends this long after its last change. That spans the pauses within most updates of a service. */
const IDLE_MS = 30_000;

/** An nft that works answers within milliseconds. */
const HANDSHAKE_TIMEOUT_MS = 5_000;

/** How long no resident is started after one has failed. The cause may be temporary, such as overload. */
const PAUSE_MS = 10 * 60_000;

type ProcessNamespace = Extract<FilterNamespace, { kind: 'process' }>;

/** One resident nft per network namespace, from a change until it has been idle for a while. */
export class ResidentNfts {
  private readonly byNamespace = new Map<string, Promise<ResidentNft | undefined>>();
  private readonly idleTimers = new Map<string, NodeJS.Timeout>();
  private readonly timeoutMs: number;
  private readonly logger: Logger;
  private pausedUntilMs = 0;

  constructor(timeoutMs: number, logger: Logger) {
    this.timeoutMs = timeoutMs;
    this.logger = logger;
  }

  /** Like `ResidentNft.run`. Also undefined if there is no resident, and the caller must then run nft itself. */
  async run(where: ProcessNamespace, line: string, wantsListing: boolean): Promise<CommandResult | undefined> {
    // The periodic check for drift would keep every resident alive.
    if (wantsListing && !this.byNamespace.has(where.namespace)) return undefined;
    const resident = await this.of(where);
    if (resident === undefined) return undefined;
    if (!wantsListing) this.idleTimers.get(where.namespace)?.refresh();
    const started = this.byNamespace.get(where.namespace);
    const result = await resident.run(line, wantsListing);
    // A resident that was closed here is no longer in the map, and does not count as a failure.
    if (result === undefined && this.byNamespace.get(where.namespace) === started) await this.pause(where, resident);
    return result;
  }

  private async of(where: ProcessNamespace): Promise<ResidentNft | undefined> {
    const { namespace } = where;
    const known = this.byNamespace.get(namespace);
    const resident = await known;
    if (resident?.isOver === false) return resident;
    // Otherwise a concurrent call has already started a replacement.
    if (this.byNamespace.get(namespace) === known) {
      this.end(namespace);
      if (performance.now() < this.pausedUntilMs || this.byNamespace.size >= RESIDENTS_MAX) return undefined;
      this.byNamespace.set(namespace, this.start(where));
      this.idleTimers.set(namespace, setTimeout(() => this.end(namespace), IDLE_MS).unref());
    }
    return await this.byNamespace.get(namespace);
  }

  /** Closes the residents of all other namespaces. */
  keep(namespaces: ReadonlySet<string>): void {
    for (const namespace of [...this.byNamespace.keys()]) if (!namespaces.has(namespace)) this.end(namespace);
  }

  private end(namespace: string): void {
    const ended = this.byNamespace.get(namespace);
    this.byNamespace.delete(namespace);
    clearTimeout(this.idleTimers.get(namespace));
    this.idleTimers.delete(namespace);
    void ended?.then((resident) => resident?.close());
  }

  private async start(where: ProcessNamespace): Promise<ResidentNft | undefined> {
    let resident: ResidentNft;
    try {
      resident = new ResidentNft(['nsenter', '-t', String(where.pid), '-n', 'nft', '-s', '-i'], this.timeoutMs);
    } catch {
      // No descriptors or no memory. The caller runs a process of its own, and reports it if that fails too.
      return undefined;
    }
    if (!(await resident.handshake(HANDSHAKE_TIMEOUT_MS))) {
      await this.pause(where, resident);
      return undefined;
    }
    // The process may have ended since it was last seen, and its PID may have been reused.
    if ((await namespaceOf(resident.pid)) === where.namespace) return resident;
    resident.close();
    return undefined;
  }

  /** Suspends the start of residents after one gave no answer, as when nft was built without interactive mode. */
  private async pause(where: ProcessNamespace, resident: ResidentNft): Promise<void> {
    if ((await hasEnded(where)) || performance.now() < this.pausedUntilMs) return;
    this.pausedUntilMs = performance.now() + PAUSE_MS;
    this.logger.warn('network.nft-interactive-failed', {
      output: resident.pendingErrorOutput.slice(0, 500),
      pauseMs: PAUSE_MS,
    });
  }
}

/** Whether the process that had this network namespace has ended. */
export async function hasEnded({ pid, namespace }: ProcessNamespace): Promise<boolean> {
  return (await namespaceOf(pid)) !== namespace;
}

async function namespaceOf(pid: number | undefined): Promise<string | undefined> {
  try {
    return await readlink(`/proc/${pid}/ns/net`);
  } catch {
    return undefined;
  }
}
