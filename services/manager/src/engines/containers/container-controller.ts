import type { VolumePin } from '@skep/contracts';
import { localVolumesOf } from '@skep/objects';
import {
  forgetPins,
  forgetStandalone,
  observedOf,
  pinsInTheWay,
  reconcileContainer,
  reconcilePins,
} from '@skep/orchestration';
import { pinAt } from '@skep/scheduling';
import { type Change, type ChangeEvent, writeOf } from '@skep/store';
import type { EngineObserver } from '../pool/engine-observer.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';

/** Catches expired leases and missed events, and reconnects to an engine's events. */
const RESYNC_MS = 10_000;
/** Between two passes over one node, so that a burst of events costs few listings. */
const PAUSE_MS = 250;
const PARALLEL_NODES_MAX = 16;

export interface ContainerControllerDependencies extends LoopDependencies {
  readonly engines: Pick<
    EngineObserver,
    'containers' | 'volumes' | 'isVolumeEmpty' | 'removeVolume' | 'remove' | 'watch'
  >;
}

/**
 * Keeps the records of standalone containers and volumes in line with the engines, where containers exit, restart and
 * are removed without the API. A key is a node's ID, so a silent node delays no other.
 */
export class ContainerController extends KeyedJobs<ContainerControllerDependencies> {
  readonly name = 'containers';
  /** The signals of the jobs that follow their engine's events. */
  private readonly watching = new WeakSet<AbortSignal>();

  constructor(dependencies: ContainerControllerDependencies) {
    super(dependencies, { parallelMax: PARALLEL_NODES_MAX, delayMs: PAUSE_MS });
  }

  /** The nodes that have records. */
  protected override initialKeys(): readonly string[] {
    const { view } = this.dependencies.store;
    return [...view.list('container'), ...view.list('pin')].flatMap(({ nodeId }) => nodeId || []);
  }

  protected override follow(event: ChangeEvent): void {
    if (event.kind === 'container' || event.kind === 'pin') this.mark(event.object.nodeId);
    else if (event.kind === 'node' && this.isBusy(event.object.id)) this.mark(event.object.id);
    else if (event.kind === 'task' && event.object.status.explanation !== undefined) {
      for (const { name } of localVolumesOf(event.object)) {
        const pin = this.dependencies.store.view.get('pin', name);
        if (pin?.unused === true) this.mark(pin.nodeId);
      }
    }
  }

  protected async runJob(nodeId: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, clock, logger, engines } = this.dependencies;
    if (nodeId === '' || !this.hasRecordsOn(nodeId)) return undefined;
    if (!this.watching.has(signal)) {
      this.watching.add(signal);
      void engines
        .watch(nodeId, () => this.mark(nodeId), signal)
        .catch((error: unknown) => logger.debug('engine-events-lost', { nodeId, error }))
        .then(() => clock.sleep(RESYNC_MS, signal))
        .then(() => this.watching.delete(signal));
    }
    if (!(await proposeChanges(store, await this.plan(nodeId, signal), logger))) this.mark(nodeId);
    await this.releaseEmptyVolumes(nodeId, signal);
    return RESYNC_MS;
  }

  private hasRecordsOn(nodeId: string): boolean {
    const { view } = this.dependencies.store;
    const isThere = (record: { readonly nodeId: string }): boolean => record.nodeId === nodeId;
    return view.list('container').some(isThere) || view.list('pin').some(isThere);
  }

  private pinsOn(nodeId: string): readonly VolumePin[] {
    return this.dependencies.store.view.list('pin').filter((one) => one.nodeId === nodeId);
  }

  /** "docker volume create" must choose a node blindly. An empty volume follows the first task that needs it. */
  private async releaseEmptyVolumes(nodeId: string, signal: AbortSignal): Promise<void> {
    const { store, logger, engines } = this.dependencies;
    for (const pin of pinsInTheWay(store.view, this.pinsOn(nodeId))) {
      const released = pinAt(store.view, pin.id, '', { created: false });
      const isEmpty = await engines.isVolumeEmpty(nodeId, pin.id, signal);
      if (isEmpty.kind === 'silent') return;
      const next = isEmpty.value ? { ...released, meta: pin.meta } : { ...pin, unused: false };
      const isWritten = await proposeChanges(store, [writeOf('pin', next)], logger);
      if (isWritten && isEmpty.value) await engines.removeVolume(nodeId, pin.id, signal);
    }
  }

  private async plan(nodeId: string, signal: AbortSignal): Promise<readonly Change[]> {
    const { store, clock, engines } = this.dependencies;
    const { view } = store;
    if (view.get('node', nodeId) === undefined) return [...forgetStandalone(view, nodeId), ...forgetPins(view, nodeId)];
    const nowMs = clock.wallTimeMs();
    const records = view.list('container').filter((one) => one.nodeId === nodeId && one.leasedUntilMs <= nowMs);
    const pins = this.pinsOn(nodeId);
    const changes: Change[] = [];
    const containers = records.length === 0 ? undefined : await engines.containers(nodeId, signal);
    if (containers?.kind === 'answer') {
      for (const record of records) {
        const observed = observedOf(view, record, containers.value);
        if (observed !== undefined && record.state === 'abandoned') await engines.remove(nodeId, observed.id, signal);
        const change = reconcileContainer(view, record, observed, nowMs);
        if (change !== undefined) changes.push(change);
      }
    }
    const volumes = pins.length === 0 ? undefined : await engines.volumes(nodeId, signal);
    return volumes?.kind === 'answer' ? [...changes, ...reconcilePins(view, pins, volumes.value, nowMs)] : changes;
  }
}
