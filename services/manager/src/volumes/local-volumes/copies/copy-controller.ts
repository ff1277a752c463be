import type { VolumeCopyRecord, VolumePin } from '@skep/contracts';
import {
  copyRecordsOf,
  currentCopyOf,
  deepEqual,
  formerCopiesOf,
  VOLUME_COPY_OF_LABEL,
  withCopyRecords,
  withIdentifiedCopy,
} from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { type FoundCopy, resolveDoubt } from '@skep/scheduling';
import { type ChangeEvent, writeOf } from '@skep/store';
import { runHelper } from '@skep/helper-containers';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { CLUSTER_KEY, KeyedJobs } from '../../../state/reconcile/keyed-jobs.ts';
import { proposeOrReport } from '../../../state/reconcile/propose-changes.ts';
import { OperationFailure } from '../operation-errors.ts';
import { operationsOf } from '../operations/operation-records.ts';
import { operationOfTemporary } from '../operations/staging.ts';
import type { VolumeDataContext } from '../volume-data-context.ts';
import { type NodeVolume, VolumeNode } from '../volume-node.ts';
import { directoryOfVolumes, type RunOnNode, readStamps, writeStamps } from './stamps.ts';

/** How long a restored cluster waits for nodes that may have a newer copy, if no stamp speaks of one. */
export const SILENT_NODE_WAIT_MS = 30_000;
const RETRY_MS = 2_000;
/** The retry interval while only conflicts, failures and absent nodes are left. A node's return ends the wait. */
const SLOW_RETRY_MS = 60_000;
/** How long nodes are searched for leftovers. The workers of a restored cluster first remove unknown tasks. */
const SWEEP_MS = 5 * 60_000;
const NODE_DEADLINE_MS = 30_000;
const HELPER_ID = 'copies';
/** The key of the job that searches the target nodes of recent operations. */
const TARGETS_KEY = 'targets';

/**
 * Runs on the leader. Writes the stamps of copies, checks the pins of a restored state against them, and removes stray
 * staging volumes.
 */
export class CopyController extends KeyedJobs<VolumeDataContext> {
  readonly name = 'volume-copies';
  private readonly helperOn: (engine: NodeEngine, signal: AbortSignal) => RunOnNode;
  private readonly startedAtMs: number;
  /** When a node or a pin last changed in a way that may let work succeed. */
  private activeAtMs: number;
  private sweepsUntilMs = 0;

  constructor(context: VolumeDataContext, helperOn?: CopyController['helperOn']) {
    super(context);
    this.startedAtMs = context.clock.monotonicMs();
    this.activeAtMs = this.startedAtMs;
    this.helperOn =
      helperOn ?? ((engine, signal) => (spec) => runHelper(engine, { ...spec, operationId: HELPER_ID }, { signal }));
  }

  protected override initialKeys(): readonly string[] {
    return [CLUSTER_KEY, TARGETS_KEY];
  }

  protected override follow(event: ChangeEvent): void {
    if (event.kind === 'pin' && !this.isBusy(TARGETS_KEY)) this.mark(TARGETS_KEY);
    const isReturn =
      event.kind === 'node' && event.action === 'updated' && event.previous.status.state !== event.object.status.state;
    if (!isReturn && !(event.kind === 'pin' && hasWork(event.object))) return;
    this.activeAtMs = this.dependencies.clock.monotonicMs();
    this.mark(CLUSTER_KEY);
  }

  protected async runJob(key: string, signal: AbortSignal): Promise<number | undefined> {
    if (key === TARGETS_KEY) return this.sweepTargets(signal);
    const { store, clock } = this.dependencies;
    await this.resolveDoubts(signal);
    await this.stampCopies(signal);
    if (clock.monotonicMs() < this.sweepsUntilMs) await this.sweepUnknown(signal);
    else if (!store.view.list('pin').some(hasWork)) return undefined;
    return clock.monotonicMs() - this.activeAtMs <= SILENT_NODE_WAIT_MS + RETRY_MS ? RETRY_MS : SLOW_RETRY_MS;
  }

  private async resolveDoubts(signal: AbortSignal): Promise<void> {
    const { store, pool, clock } = this.dependencies;
    const pins = store.view
      .list('pin')
      .filter(({ doubt, operation }) => doubt !== undefined && operation === undefined);
    if (pins.length === 0) return;
    this.sweepsUntilMs ||= clock.monotonicMs() + SWEEP_MS;
    const names = new Set(pins.map(({ id }) => id));
    const answers = await this.onEach(pool.engines(), signal, async (engine, within) => {
      const volumes = (await new VolumeNode(engine, within).list()).filter((one) => names.has(originOf(one)));
      const stamps = await readStamps(this.helperOn(engine, within), volumes).catch((error: unknown) => {
        // A node that cannot run the helper has never written a stamp.
        if (error instanceof OperationFailure) return undefined;
        throw error;
      });
      const found = volumes.map((volume): FoundCopy & { readonly origin: string } => {
        const { name, createdAtMs } = volume;
        return { origin: originOf(volume), name, nodeId: engine.nodeId, createdAtMs, stamp: stamps?.get(name) };
      });
      return { nodeId: engine.nodeId, found };
    });
    const isComplete =
      answers.length === store.view.count('node') || clock.monotonicMs() - this.startedAtMs >= SILENT_NODE_WAIT_MS;
    const copies = Map.groupBy(
      answers.flatMap(({ found }) => found),
      ({ origin }) => origin,
    );
    const answeredNodeIds = answers.map(({ nodeId }) => nodeId);
    const changed = pins.flatMap((pin) => {
      const resolved = resolveDoubt(store.view, pin, copies.get(pin.id) ?? [], { answeredNodeIds, isComplete });
      return deepEqual(resolved, pin) ? [] : [resolved];
    });
    await this.write(changed);
  }

  /** Sweeps the target nodes of recent operations: a hanging engine can create a staging volume after the cleanup. */
  private async sweepTargets(signal: AbortSignal): Promise<number | undefined> {
    const { store, pool, clock } = this.dependencies;
    const cleaned = store.view
      .list('pin')
      .filter(({ meta }) => clock.wallTimeMs() - meta.updatedAtMs < SWEEP_MS)
      .flatMap(({ history }) => history?.items ?? [])
      .filter(({ targetNodeId, needsCleanup }) => targetNodeId !== '' && !needsCleanup);
    if (cleaned.length === 0) return undefined;
    const nodeIds = new Set(cleaned.map(({ targetNodeId }) => targetNodeId));
    const engines = pool.engines().filter(({ nodeId }) => nodeIds.has(nodeId));
    await this.sweep(engines, (id) => cleaned.some((one) => one.id === id), signal);
    return SLOW_RETRY_MS;
  }

  /** Sweeps the leftovers of unknown operations, such as those that began after a restored state was saved. */
  private sweepUnknown(signal: AbortSignal): Promise<void> {
    const { store, pool } = this.dependencies;
    const isUnknown = (id: string): boolean =>
      !store.view.list('pin').some((pin) => operationsOf(pin).some((one) => one.id === id));
    return this.sweep(pool.engines(), isUnknown, signal);
  }

  /** Removes the staging volumes and helpers of the operations that are over. */
  private async sweep(
    engines: readonly NodeEngine[],
    isOver: (operationId: string) => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    await this.onEach(engines, signal, async (engine, within) => {
      const node = new VolumeNode(engine, within);
      for (const { name } of await node.list()) {
        const id = operationOfTemporary(name);
        if (id === undefined || !isOver(id)) continue;
        for (const helper of await node.helpersOf(id)) await node.removeHelper(helper);
        await node.removeIfUnused(name);
      }
    });
  }

  private async stampCopies(signal: AbortSignal): Promise<void> {
    const { store, pool } = this.dependencies;
    const pins = store.view.list('pin').filter((pin) => pin.doubt === undefined && hasWork(pin));
    const nodeIds = new Set(pins.flatMap((pin) => [pin.nodeId, ...unstampedOf(pin).map(({ nodeId }) => nodeId)]));
    const engines = pool.engines().filter(({ nodeId }) => nodeIds.has(nodeId));
    await this.onEach(engines, signal, async (engine, within) => {
      const unknown = pins.filter((pin) => pin.nodeId === engine.nodeId && isUnidentified(pin));
      await this.identify(engine, unknown, within);
      await this.stamp(
        engine,
        pins.flatMap(unstampedOf).filter(({ nodeId }) => nodeId === engine.nodeId),
        within,
      );
    });
  }

  /** Gives an identity to each copy that was adopted, or created after its volume was released. */
  private async identify(engine: NodeEngine, pins: readonly VolumePin[], signal: AbortSignal): Promise<void> {
    const { random, clock } = this.dependencies;
    if (pins.length === 0) return;
    const volumes = (await new VolumeNode(engine, signal).list()).filter(({ name }) =>
      pins.some(({ id }) => id === name),
    );
    const stamps = await readStamps(this.helperOn(engine, signal), volumes);
    const identified = pins
      .filter(({ id }) => volumes.some(({ name }) => name === id))
      .map((pin) => {
        const stamp = stamps.get(pin.id);
        // Its generation must exceed that of the copies which it replaces.
        const retired = stamp && { ...stamp, retiredAtMs: clock.wallTimeMs() };
        return withIdentifiedCopy(pin, retired, { newIdentity: random.objectId(), nowMs: clock.wallTimeMs() });
      });
    await this.write(identified);
  }

  /** A former copy that no longer exists loses its record. */
  private async stamp(engine: NodeEngine, records: readonly VolumeCopyRecord[], signal: AbortSignal): Promise<void> {
    const { store } = this.dependencies;
    if (records.length === 0) return;
    const volumes = new Map((await new VolumeNode(engine, signal).list()).map((one) => [one.name, one]));
    const stamps = records.flatMap((stamp) => {
      const volume = volumes.get(stamp.name);
      return volume === undefined || directoryOfVolumes(volume) === undefined ? [] : [{ volume, stamp }];
    });
    await writeStamps(this.helperOn(engine, signal), stamps);
    const isDone = (record: VolumeCopyRecord): boolean => records.some((one) => deepEqual(one, record));
    const changed = store.view.list('pin').flatMap((pin) => {
      if (!copyRecordsOf(pin).some(isDone)) return [];
      const kept = copyRecordsOf(pin).filter(
        (one) => !isDone(one) || volumes.has(one.name) || one === currentCopyOf(pin),
      );
      return withCopyRecords(
        pin,
        kept.map((one) => (isDone(one) ? { ...one, stamped: true } : one)),
      );
    });
    await this.write(changed);
  }

  /** One pin that cannot be stored must not hold up the other volumes. */
  private async write(pins: readonly VolumePin[]): Promise<void> {
    const changes = pins.map((pin) => writeOf('pin', pin));
    await proposeOrReport(this.dependencies, this.name, changes);
  }

  /** The results of the nodes on which the work succeeded. The others are tried again. */
  private async onEach<T>(
    engines: readonly NodeEngine[],
    signal: AbortSignal,
    work: (engine: NodeEngine, signal: AbortSignal) => Promise<T>,
  ): Promise<readonly T[]> {
    const results = await Promise.all(
      engines.map((engine) =>
        work(engine, AbortSignal.any([signal, timeoutSignal(NODE_DEADLINE_MS)])).then(
          (value) => [value],
          (error: unknown) => {
            if (!signal.aborted) this.dependencies.logger.warn('volume-stamps-failed', { node: engine.name, error });
            return [];
          },
        ),
      ),
    );
    return results.flatMap((one) => one);
  }
}

function originOf({ name, labels }: NodeVolume): string {
  return labels[VOLUME_COPY_OF_LABEL] ?? name;
}

function hasWork(pin: VolumePin): boolean {
  return pin.doubt !== undefined || isUnidentified(pin) || unstampedOf(pin).length > 0;
}

function isUnidentified(pin: VolumePin): boolean {
  const hasCopy = pin.created === true && pin.missing !== true && pin.operation === undefined;
  return pin.copies !== undefined && hasCopy && currentCopyOf(pin) === undefined;
}

function unstampedOf(pin: VolumePin): readonly VolumeCopyRecord[] {
  const current = currentCopyOf(pin);
  return [...(current === undefined ? [] : [current]), ...formerCopiesOf(pin)].filter(({ stamped }) => !stamped);
}
