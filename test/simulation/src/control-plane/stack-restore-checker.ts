import type { VolumeOperation } from '@skep/contracts';
import { stackOf } from '@skep/deploy';
import type { CommitEvent } from '@skep/store';
import { containersIn, type PlaneTruth } from './plane-truth.ts';

/** A machine that has been in touch for so long has stopped what it was told to. */
const QUIET_MS = 20_000;

/** The phases in which some volumes may have the restored data, and others not. */
const SWAPPING = ['installing', 'releasing'];

/** Checks that the parts of a stack's operation end as one, and that only the code which fits the data runs on it. */
export class StackRestoreChecker {
  private readonly truth: PlaneTruth;
  /** By backup ID: the stack's images when it was committed. */
  private readonly saved = new Map<string, readonly string[]>();
  /** By operation: the stack's images while its volumes were swapped. */
  private readonly former = new Map<string, readonly string[]>();
  /** Those of the latest restore that succeeded, to which an undo returns. */
  private undone: readonly string[] | undefined;

  constructor(truth: PlaneTruth) {
    this.truth = truth;
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind !== 'pin' || event.action !== 'updated') continue;
      const [before, after] = [event.previous.operation, event.object.operation];
      if (before?.stack === undefined) continue;
      const { id, name } = before.stack;
      if (after === undefined) this.ended(id, event.object.history?.items[0]);
      else if (after.phase === before.phase) continue;
      else if (after.phase === 'finishing' || after.phase === 'releasing') this.former.set(id, this.imagesOf(name));
      else if (after.phase === 'tidying') this.saved.set(after.parameters['backup'] ?? '', this.former.get(id) ?? []);
      if (after !== undefined) this.truth.mark(`stack-${after.kind}-${after.phase}`, id);
    }
  }

  /** To be called now and then. */
  look(): void {
    const { view, nowMs } = this.truth;
    const part = view()
      .list('pin')
      .find(({ operation }) => operation?.stack && operation.kind === 'restore')?.operation;
    const allowed = part && this.allowedImages(part);
    if (part === undefined || allowed === undefined) return;
    const wrong = containersIn(this.truth).find(({ isRunning, machine, taskId, image }) => {
      const isCopy = view().get('task', taskId)?.serviceName.startsWith('skep-') === true;
      return isRunning && !isCopy && machine.isInTouchSince(nowMs() - QUIET_MS) && !allowed.includes(image);
    });
    if (wrong !== undefined)
      this.report(`task ${wrong.taskId} runs ${wrong.image} in the phase ${part.phase} of a restore`);
  }

  /** Undefined for any. */
  private allowedImages({ phase, stack, parameters }: VolumeOperation): readonly string[] | undefined {
    if (SWAPPING.includes(phase)) return [];
    // A user may deploy once the stack starts again.
    const newest = this.truth
      .view()
      .list('revision')
      .toSorted((a, b) => b.number - a.number)[0];
    if (newest?.restoredData?.operationId !== stack?.id) return undefined;
    const { number, backupId } = JSON.parse(parameters['release'] ?? '') as { number?: number; backupId: string };
    const former = this.former.get(stack?.id ?? '');
    if (phase === 'reverted') return former;
    if (phase !== 'starting') return undefined;
    if (number === undefined) return former;
    return backupId === '' ? this.undone : this.saved.get(backupId);
  }

  private ended(id: string, ended: VolumeOperation | undefined): void {
    const parts = this.truth
      .view()
      .list('pin')
      .flatMap(({ operation, history }) => [operation ?? [], history?.items ?? []].flat())
      .filter(({ stack }) => stack?.id === id);
    const states = new Set(parts.map(({ state }) => state));
    if (states.size > 1) this.report(`the parts of one operation are ${[...states].join(' and ')}`);
    if (ended?.kind === 'restore' && ended.state === 'succeeded') this.undone = this.former.get(id);
    this.truth.mark(`stack-${ended?.kind}-${ended?.state}`, id);
    if (new Set(parts.map(({ sourceNodeId }) => sourceNodeId)).size > 1) this.truth.mark('stack-on-two-nodes', id);
  }

  private imagesOf(stack: string): readonly string[] {
    const services = this.truth.view().list('service');
    return services.flatMap((one) => (stackOf(one) === stack ? one.spec.task.container.image : []));
  }

  private report(text: string): void {
    this.truth.findings.report('stack-restores', text);
  }
}
