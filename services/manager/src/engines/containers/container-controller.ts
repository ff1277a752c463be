import { Permits } from '@skep/adapter-system';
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
import type { Runnable } from '@skep/ports';
import { pinAt, pinWrite } from '@skep/scheduling';
import type { Change } from '@skep/store';
import type { EngineObserver } from '../pool/engine-observer.ts';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import type { ControllerDependencies } from '../../orchestration/controllers.ts';

/** Catches expired leases and missed events, and reconnects to an engine's events. */
const RESYNC_MS = 10_000;
/** Between two passes over one node, so that a burst of events costs few listings. */
const PAUSE_MS = 250;
const PARALLEL_NODES_MAX = 16;

export interface ContainerControllerDependencies extends ControllerDependencies {
  readonly engines: Pick<
    EngineObserver,
    'containers' | 'volumes' | 'isVolumeEmpty' | 'removeVolume' | 'remove' | 'watch'
  >;
}

/**
 * Keeps the records of standalone containers and volumes in line with the engines, where containers exit, restart and
 * are removed without the API. Each node that has records gets its own loop, so a silent one delays no other.
 */
export class ContainerController implements Runnable {
  readonly name = 'containers';
  private readonly dependencies: ContainerControllerDependencies;
  private readonly listings = new Permits(PARALLEL_NODES_MAX);
  private readonly due = new Map<string, DirtyKeys>();

  constructor(dependencies: ContainerControllerDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store } = this.dependencies;
    const failed = new AbortController();
    const until = AbortSignal.any([signal, failed.signal]);
    const loops = new Set<Promise<void>>();
    const wake = (nodeId: string): void => {
      if (nodeId === '') return;
      if (!this.due.has(nodeId)) {
        const loop = this.follow(nodeId, until).catch((error: unknown) => failed.abort(error));
        loops.add(loop);
        void loop.then(() => loops.delete(loop));
      }
      this.due.get(nodeId)?.mark(nodeId);
    };
    const unsubscribe = store.subscribe(({ events }) => {
      for (const event of events) {
        if (event.kind === 'container' || event.kind === 'pin') wake(event.object.nodeId);
        else if (event.kind === 'node' && this.due.has(event.object.id)) wake(event.object.id);
        else if (event.kind === 'task' && event.object.status.explanation !== undefined) {
          for (const { name } of localVolumesOf(event.object)) {
            const pin = store.view.get('pin', name);
            if (pin?.unused === true) wake(pin.nodeId);
          }
        }
      }
    });
    for (const { nodeId } of [...store.view.list('container'), ...store.view.list('pin')]) wake(nodeId);
    if (!until.aborted) await new Promise((resolve) => until.addEventListener('abort', resolve, { once: true }));
    unsubscribe();
    await Promise.all(loops);
    if (!signal.aborted) throw failed.signal.reason;
  }

  /** Ends when the node has no records left. */
  private async follow(nodeId: string, signal: AbortSignal): Promise<void> {
    const { store, clock, logger, engines } = this.dependencies;
    const due = new DirtyKeys();
    const ended = new AbortController();
    const until = AbortSignal.any([signal, ended.signal]);
    let watching: Promise<void> | undefined;
    this.due.set(nodeId, due);
    const hasRecords = (): boolean =>
      (['container', 'pin'] as const).some((kind) => store.view.list(kind).some((one) => one.nodeId === nodeId));
    try {
      while (!until.aborted && hasRecords()) {
        await clock.sleep(PAUSE_MS, until);
        due.take();
        watching ??= engines
          .watch(nodeId, () => due.mark(nodeId), until)
          .then(() => clock.sleep(RESYNC_MS, until))
          .finally(() => (watching = undefined));
        const changes = await this.listings.hold(until, () => this.plan(nodeId, until));
        if (!(await proposeChanges(store, changes, logger))) due.mark(nodeId);
        await this.releaseEmptyVolumes(nodeId, until);
        await due.wait({ clock, durationMs: RESYNC_MS }, until);
      }
    } finally {
      this.due.delete(nodeId);
      ended.abort();
      await watching;
    }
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
      const isWritten = await proposeChanges(store, [pinWrite(next)], logger);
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
