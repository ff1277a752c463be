import type { Node } from '@skep/contracts';
import type { Runnable } from '@skep/ports';
import { type Change, type ChangeEvent, isUnconfirmed, updateOf, waitsForPorts } from '@skep/store';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { proposeOrReport } from '../../state/reconcile/propose-changes.ts';
import type { LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { withStatus } from './node-liveness.ts';

/** How long a proxy may take to confirm a change before it is a problem. A reload takes a few seconds at most. */
export const PROXY_LAG_MS = 10_000;
/** The interval between passes while a task waits for the proxies, and while none does. */
const BUSY_PERIOD_MS = 50;
const IDLE_PERIOD_MS = 1_000;

/** The store versions whose routes the network model and each proxy have. */
export interface ProxyIndexes {
  readonly model: number;
  /** Every proxy on a node that is not down; -1 if it has confirmed nothing to this leader. */
  readonly byNode: ReadonlyMap<string, number>;
  /** The nodes that have not saved the last change of maintenance that they confirmed. */
  readonly unsavedNodeIds: readonly string[];
  /** Whether a task that the node's proxy no longer lists still has requests there. */
  readonly isDraining: (nodeId: string, taskId: string) => boolean;
}

export interface ProxyTrackerOptions extends LoopDependencies {
  readonly indexes: () => ProxyIndexes;
}

/**
 * Stores what the proxies have confirmed, so that updates and problems can follow from the store alone. It clears a
 * task's `awaitsProxies` once every proxy knows the task, and marks the nodes whose proxy is behind.
 */
export class ProxyTracker implements Runnable {
  readonly name = 'proxy-tracker';
  private readonly options: ProxyTrackerOptions;
  private readonly awaitingIds = new Set<string>();
  private readonly woken = new DirtyKeys();
  /** By node ID, the oldest version that its proxy is known to lack, and since when. */
  private lags = new Map<string, { readonly index: number; readonly sinceMs: number }>();

  constructor(options: ProxyTrackerOptions) {
    this.options = options;
  }

  /** Call this for every store event. */
  follow(event: ChangeEvent): void {
    if (event.kind === 'cluster') this.woken.mark('cluster');
    if (event.kind !== 'task' || !isUnconfirmed(event.object)) return;
    this.awaitingIds.add(event.object.id);
    this.woken.mark('task');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock, indexes } = this.options;
    for (const task of store.view.list('task')) if (isUnconfirmed(task)) this.awaitingIds.add(task.id);
    while (!signal.aborted) {
      this.woken.take();
      if (waitsForPorts(store.view)) {
        const confirmed = indexes();
        await proposeOrReport(this.options, this.name, [...this.confirmTasks(confirmed), ...this.markNodes(confirmed)]);
      } else this.lags.clear();
      if (this.awaitingIds.size > 0 && waitsForPorts(store.view)) await clock.sleep(BUSY_PERIOD_MS, signal);
      else await this.woken.wait(waitsForPorts(store.view) ? { clock, durationMs: IDLE_PERIOD_MS } : undefined, signal);
    }
  }

  private confirmTasks({ model, byNode }: ProxyIndexes): readonly Change[] {
    const knownIndex = [...byNode.values()].reduce((least, index) => Math.min(least, index), model);
    return [...this.awaitingIds].flatMap((id): Change[] => {
      const task = this.options.store.view.get('task', id);
      if (task?.status.routePorts === undefined || !isUnconfirmed(task)) {
        this.awaitingIds.delete(id);
        return [];
      }
      const { versionIndex } = task.meta;
      if (versionIndex > knownIndex) return [];
      const { awaitsProxies: _, ...routePorts } = task.status.routePorts;
      const object = { ...task, status: { ...task.status, routePorts } };
      return [updateOf('task', object)];
    });
  }

  private markNodes({ model, byNode }: ProxyIndexes): readonly Change[] {
    const { store, clock } = this.options;
    const nowMs = clock.monotonicMs();
    const before = this.lags;
    this.lags = new Map();
    for (const [nodeId, index] of byNode) {
      const lag = before.get(nodeId);
      if (index < model) this.lags.set(nodeId, lag && index < lag.index ? lag : { index: model, sinceMs: nowMs });
    }
    const isBehind = ({ id }: Node): boolean => nowMs - (this.lags.get(id)?.sinceMs ?? nowMs) >= PROXY_LAG_MS;
    return store.view
      .list('node')
      .filter((node) => isBehind(node) !== (node.status.proxyBehind === true))
      .map((node) => {
        const { proxyBehind: _, ...status } = node.status;
        return withStatus(node, isBehind(node) ? { ...status, proxyBehind: true } : status);
      });
  }
}
