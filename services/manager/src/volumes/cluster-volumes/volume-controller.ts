import { volumeSecrets } from '@skep/assignments';
import type { NodeAnswer, NodeInquiry, Volume } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { computeVolumePlan, type VolumePlan, type VolumeStep, withStepDone } from '@skep/orchestration';
import { type Clock, type Logger, RpcError, type Runnable } from '@skep/ports';
import { VolumeUses } from '@skep/scheduling';
import type { Change, ChangeEvent } from '@skep/store';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';

/** As long as Docker Swarm gives a plugin for one call. */
const STEP_DEADLINE_MS = 15_000;
/** Volumes that are worked on at the same time; of one volume there is never more than one call. */
const VOLUMES_AT_A_TIME = 8;
/** After a failed call: doubled with each further one, up to the maximum. Both as in Docker Swarm. */
const RETRY_MS = 100;
const RETRY_MS_MAX = 10 * 60_000;
/** Somebody else changed the volume meanwhile. */
const CONFLICT_RETRY_MS = 20;

/** Marked instead of a volume when one is done with: there is room for another. */
const TURN_OVER = '';

export interface VolumeControllerDependencies {
  readonly store: ReplicatedStore;
  /** Asks a node over its session. Rejects with an RpcError. */
  readonly ask: (
    nodeId: string,
    inquiry: NodeInquiry,
    deadlineMs: number,
    signal: AbortSignal,
  ) => Promise<Pick<NodeAnswer, 'error' | 'volumeOrder'>>;
  readonly observer: VolumeObserver;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** What the controller tells of itself, for metrics. */
export interface VolumeObserver {
  observeVolumeStep(deed: VolumeStep['action'], outcome: 'ok' | 'failed'): void;
}

interface Failure {
  readonly count: number;
  readonly retryAtMs: number;
}

/**
 * Has volumes made, brought to the nodes that need them, and deleted. What is to be done follows from the store each
 * time (see computeVolumePlan), and the calls may be repeated, so a new leader goes on where the last one was. It never
 * chooses a volume for a task: that is the scheduler's.
 */
export class VolumeController implements Runnable {
  readonly name = 'volumes';
  private readonly dependencies: VolumeControllerDependencies;
  private readonly dirty = new DirtyKeys();
  /** Marked, and not begun yet. */
  private readonly waiting = new Set<string>();
  private readonly underWay = new Map<string, Promise<void>>();
  /** By volume, then by step. Forgotten with the leadership: the next leader tries at once. */
  private readonly failures = new Map<string, Map<string, Failure>>();
  private uses = new VolumeUses();
  private failure: Error | undefined;

  constructor(dependencies: VolumeControllerDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.dependencies;
    this.uses = VolumeUses.fromView(store.view);
    const unsubscribe = store.subscribe((commit) => {
      for (const event of commit.events) for (const id of this.volumesConcerned(event)) this.dirty.mark(id);
    });
    try {
      for (const { id } of store.view.list('volume')) this.waiting.add(id);
      while (!signal.aborted && this.failure === undefined) {
        this.begin(signal);
        const durationMs = this.msUntilRetry();
        await this.dirty.wait(durationMs === undefined ? undefined : { clock, durationMs }, signal);
        for (const id of this.dirty.take()) if (id !== TURN_OVER) this.waiting.add(id);
        this.takeDue();
      }
    } finally {
      unsubscribe();
      await Promise.all(this.underWay.values());
    }
    if (this.failure !== undefined) throw this.failure;
  }

  private volumesConcerned(event: ChangeEvent): readonly string[] {
    if (event.kind === 'volume') return [event.object.id];
    if (event.kind === 'task') return this.uses.follow(event);
    if (event.kind !== 'node') return [];
    const isRelevant =
      event.action !== 'updated' ||
      event.object.status.state !== event.previous.status.state ||
      event.object.description?.volumePlugins !== event.previous.description?.volumePlugins;
    return isRelevant ? this.dependencies.store.view.list('volume').map(({ id }) => id) : [];
  }

  private begin(signal: AbortSignal): void {
    for (const id of this.waiting) {
      if (this.underWay.size >= VOLUMES_AT_A_TIME) return;
      if (this.underWay.has(id)) continue;
      this.waiting.delete(id);
      this.underWay.set(id, this.tend(id, signal));
    }
  }

  /** Never rejects: a failure ends the run. */
  private async tend(id: string, signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted && (await this.advance(id, signal)));
    } catch (error) {
      this.failure ??= error instanceof Error ? error : new Error(String(error));
    } finally {
      this.underWay.delete(id);
      this.dirty.mark(TURN_OVER);
    }
  }

  /** One turn. False when there is nothing more to be done just now. */
  private async advance(id: string, signal: AbortSignal): Promise<boolean> {
    const { store, clock } = this.dependencies;
    const volume = store.view.get('volume', id);
    const plan = volume && this.plan(volume);
    this.forgetFailures(id, plan?.kind === 'work' ? plan.steps : []);
    if (volume === undefined || plan === undefined) return false;
    if (plan.kind === 'note') return await this.write(volume, plan.volume, signal);
    if (plan.kind === 'forget') return await this.write(volume, undefined, signal);
    const { steps, problem } = plan;
    const step = steps.find((one) => (this.failureOf(id, one)?.retryAtMs ?? 0) <= clock.monotonicMs());
    if (step !== undefined) return await this.take(volume, step, signal);
    // What waits for another try has said why itself.
    const isSaid = problem === volume.problem || (steps.length > 0 && problem === '');
    return !isSaid && (await this.write(volume, { ...volume, problem }, signal));
  }

  private plan(volume: Volume): VolumePlan {
    const { view } = this.dependencies.store;
    const neededOn = new Set(this.uses.of(volume.id).keys());
    return computeVolumePlan(volume, { nodes: view.list('node'), neededOn });
  }

  /** Has a node call the plugin, and notes what came of it. */
  private async take(volume: Volume, step: VolumeStep, signal: AbortSignal): Promise<boolean> {
    const { ask, observer, logger, store } = this.dependencies;
    const { action: deed, nodeId, targetNodeId, pluginNodeId } = step;
    const secrets = volumeSecrets(store.view, volume.spec);
    const order: NodeInquiry = { kind: 'volume-order', deed, volume, pluginNodeId, secrets };
    const { error, volumeOrder } = await ask(nodeId, order, STEP_DEADLINE_MS, signal).catch((thrown: unknown) => {
      if (!(thrown instanceof RpcError)) throw thrown;
      return { error: thrown.message, volumeOrder: undefined };
    });
    if (signal.aborted) return false;
    const fields = { volumeId: volume.id, deed, nodeId, targetNodeId };
    observer.observeVolumeStep(deed, error === '' ? 'ok' : 'failed');
    if (error === '') {
      logger.info('volume-step-done', fields);
      const result = volumeOrder ?? { attachmentContext: {} };
      return await this.note(volume.id, (present) => withStepDone(present, step, result), signal);
    }
    logger.warn('volume-step-failed', { ...fields, error });
    this.noteFailure(volume.id, step);
    return await this.note(volume.id, (present) => ({ ...present, problem: `cannot ${deed} it: ${error}` }), signal);
  }

  /** Changes the volume as it is by now: others may have changed it while a plugin worked. */
  private async note(
    id: string,
    toNext: (present: Volume) => Volume | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    while (!signal.aborted) {
      const present = this.dependencies.store.view.get('volume', id);
      if (present === undefined) return false;
      const next = toNext(present);
      if (deepEqual(next, present) || (await this.propose(present, next))) return true;
      await this.dependencies.clock.sleep(CONFLICT_RETRY_MS, signal);
    }
    return false;
  }

  /** Writes what was planned, unless the volume has moved on. True: look again. */
  private async write(before: Volume, after: Volume | undefined, signal: AbortSignal): Promise<boolean> {
    if (!(await this.propose(before, after))) await this.dependencies.clock.sleep(CONFLICT_RETRY_MS, signal);
    return true;
  }

  private async propose({ id, meta }: Volume, after: Volume | undefined): Promise<boolean> {
    const change: Change = {
      preconditions: [{ kind: 'volume', id, versionIndex: meta.versionIndex }],
      actions: [
        after === undefined
          ? { action: 'remove', kind: 'volume', id }
          : { action: 'update', kind: 'volume', object: after },
      ],
    };
    return await proposeChanges(this.dependencies.store, [change], this.dependencies.logger);
  }

  /** Of steps that are not to be taken any more. */
  private forgetFailures(id: string, steps: readonly VolumeStep[]): void {
    const failures = this.failures.get(id);
    const due = new Set(steps.map(keyOf));
    for (const key of failures?.keys() ?? []) if (!due.has(key)) failures?.delete(key);
    if (failures?.size === 0) this.failures.delete(id);
  }

  private failureOf(id: string, step: VolumeStep): Failure | undefined {
    return this.failures.get(id)?.get(keyOf(step));
  }

  private noteFailure(id: string, step: VolumeStep): void {
    const failures = this.failures.get(id) ?? new Map<string, Failure>();
    this.failures.set(id, failures);
    const count = (failures.get(keyOf(step))?.count ?? 0) + 1;
    const delayMs = Math.min(RETRY_MS * 2 ** (count - 1), RETRY_MS_MAX);
    failures.set(keyOf(step), { count, retryAtMs: this.dependencies.clock.monotonicMs() + delayMs });
  }

  private takeDue(): void {
    const nowMs = this.dependencies.clock.monotonicMs();
    for (const [id, failures] of this.failures) {
      if ([...failures.values()].some(({ retryAtMs }) => retryAtMs <= nowMs)) this.waiting.add(id);
    }
  }

  /** Undefined when no step waits for another try. */
  private msUntilRetry(): number | undefined {
    const nowMs = this.dependencies.clock.monotonicMs();
    const atMs = [...this.failures.values()].flatMap((failures) => [...failures.values()].map((one) => one.retryAtMs));
    const coming = atMs.filter((one) => one > nowMs);
    return coming.length === 0 ? undefined : Math.min(...coming) - nowMs;
  }
}

function keyOf({ action: deed, targetNodeId }: VolumeStep): string {
  return `${deed} ${targetNodeId}`;
}
