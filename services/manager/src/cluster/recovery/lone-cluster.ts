import type { Cluster, Node, VolumePin } from '@skep/contracts';
import { mustExist } from '@skep/base';
import { runningOperationOf } from '@skep/orchestration';
import type { LogIndex } from '@skep/raft';
import { withDoubt } from '@skep/scheduling';
import type { Store, StoreAction } from '@skep/store';
import { withEndedOperation } from '../../volumes/local-volumes/operations/operation-records.ts';

/**
 * A cluster that goes on from a backup or from one survivor skips this many log indexes. Those it lost have been given
 * out as object versions, and a client that still holds one must be refused, not meet another object state under it.
 */
export const SKIPPED_INDEXES = 1_000_000;

/** The log index at which a recovered cluster continues. */
export function nextIndex(lastIndex: LogIndex): LogIndex {
  return lastIndex + SKIPPED_INDEXES;
}

/**
 * Changes the state of a backup for a cluster with one manager on a new machine: `node` is added, and the nodes that
 * were managers become workers, because their managers are not part of this cluster. Returns their ids. Nodes,
 * services, tasks, tokens and the root certificate stay. Volumes may have moved since `savedAtMs`, so their pins are in
 * doubt.
 */
export function adoptBackup(
  store: Store,
  change: { readonly node: Node; readonly index: LogIndex; readonly atMs: number; readonly savedAtMs: number },
): readonly string[] {
  const formerManagers = store.list('node').filter(({ spec }) => spec.role === 'manager');
  const actions: StoreAction[] = formerManagers.map(({ manager: _gone, ...node }) => ({
    action: 'update',
    kind: 'node',
    object: { ...node, spec: { ...node.spec, role: 'worker' }, role: 'worker' },
  }));
  actions.push({ action: 'create', kind: 'node', object: change.node });
  for (const pin of store.list('pin')) {
    const object = withDoubt(withoutOperation(pin, change.atMs), change.savedAtMs);
    if (object !== pin) actions.push({ action: 'update', kind: 'pin', object });
  }
  // A stack's running operation has long ended too. Continuing it could restore its backup over newer data.
  for (const { latest: _, running: __, ...record } of store.list('upgrade')) {
    const running = runningOperationOf(store, record.id);
    if (running === undefined) continue;
    actions.push({ action: 'update', kind: 'upgrade', object: record });
    if (running.ownsMaintenance && store.get('maintenance', record.id))
      actions.push({ action: 'remove', kind: 'maintenance', id: record.id });
  }
  const outcome = store.apply(change.index, { atMs: change.atMs, preconditions: [], actions });
  if (outcome.kind !== 'applied') throw new Error(`the backup's nodes could not be changed: ${outcome.kind}`);
  return formerManagers.map(({ id }) => id);
}

/** Ends the pin's operation as failed. It has long ended, and continuing it would replace newer data with older. */
function withoutOperation(pin: VolumePin, nowMs: number): VolumePin {
  if (pin.operation === undefined) return pin;
  const error = "The cluster's state was saved while it ran, and has been restored since, so its outcome is unknown.";
  return withEndedOperation(pin, { state: 'failed', error, needsCleanup: true }, nowMs);
}

/** The backup's cluster. A store without one is no backup. */
export function clusterOf(store: Store): Cluster {
  return mustExist(store.cluster(), 'the cluster object of the backup');
}
