import { volumeSecrets } from '@skep/assignments';
import { backOffMs } from '@skep/base';
import type { NodeAnswer, NodeInquiry, Volume } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { computeVolumePlan, type VolumePlan, type VolumeStep, withStepDone } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import { VolumeUses } from '@skep/scheduling';
import { type Change, type ChangeEvent, removalOf, updateOf } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges, proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';

/** As long as Docker Swarm gives a plugin for one call. */
const STEP_DEADLINE_MS = 15_000;
/** Volumes that are worked on at the same time; of one volume there is never more than one call. */
const VOLUMES_AT_A_TIME = 8;
/** After a failed call: doubled with each further one, up to the maximum. Both as in Docker Swarm. */
const RETRY_MS = 100;
const RETRY_MS_MAX = 10 * 60_000;
/** Somebody else changed the volume meanwhile. */
const CONFLICT_RETRY_MS = 20;

export interface VolumeControllerDependencies extends LoopDependencies {
  /** Asks a node over its session. Rejects with an RpcError. */
  readonly ask: (
    nodeId: string,
    inquiry: NodeInquiry,
    deadlineMs: number,
    signal: AbortSignal,
  ) => Promise<Pick<NodeAnswer, 'error' | 'volumeOrder'>>;
  readonly observer: VolumeObserver;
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
export class VolumeController extends KeyedJobs<VolumeControllerDependencies> {
  readonly name = 'volumes';
  /** The plugins' refusals, by volume and then by step. The next leader tries again at once. */
  private readonly failures = new Map<string, Map<string, Failure>>();
  private uses = new VolumeUses();

  constructor(dependencies: VolumeControllerDependencies) {
    super(dependencies, { parallelMax: VOLUMES_AT_A_TIME });
  }

  protected override initialKeys(): Iterable<string> {
    const { view } = this.dependencies.store;
    this.uses = VolumeUses.fromView(view);
    return view.list('volume').map(({ id }) => id);
  }

  protected override follow(event: ChangeEvent): void {
    for (const id of this.volumesConcerned(event)) this.mark(id);
  }

  protected async runJob(id: string, signal: AbortSignal): Promise<number | undefined> {
    while (await this.advance(id, signal)) signal.throwIfAborted();
    const retriesAtMs = [...(this.failures.get(id)?.values() ?? [])].map(({ retryAtMs }) => retryAtMs);
    if (retriesAtMs.length === 0) return undefined;
    return Math.max(0, Math.min(...retriesAtMs) - this.dependencies.clock.monotonicMs());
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

  /** Takes one step. False if there was none to take. */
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
    await proposeUntilApplied(this.dependencies, signal, () => {
      const present = this.dependencies.store.view.get('volume', id);
      const next = present && toNext(present);
      return present === undefined || deepEqual(next, present) ? undefined : changeOf(present, next);
    });
    return true;
  }

  /** Writes what was planned, unless the volume has changed since. Either way it must be planned again. */
  private async write(before: Volume, after: Volume | undefined, signal: AbortSignal): Promise<boolean> {
    const { store, clock, logger } = this.dependencies;
    if (!(await proposeChanges(store, [changeOf(before, after)], logger))) await clock.sleep(CONFLICT_RETRY_MS, signal);
    return true;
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
    const delayMs = backOffMs(count, RETRY_MS, RETRY_MS_MAX);
    failures.set(keyOf(step), { count, retryAtMs: this.dependencies.clock.monotonicMs() + delayMs });
  }
}

function changeOf(before: Volume, after: Volume | undefined): Change {
  return after === undefined ? removalOf('volume', before) : updateOf('volume', after);
}

function keyOf({ action: deed, targetNodeId }: VolumeStep): string {
  return `${deed} ${targetNodeId}`;
}
