import { withQuotedOutput } from '@skep/access';
import type { VolumeOperation, VolumePin } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { type Helper, type HelperOptions, type HelperSpec, runHelper, startHelper } from '@skep/helper-containers';
import { isSummary } from '@skep/orchestration';
import { servicesMounting } from '@skep/scheduling';
import { Interruption, OperationFailure } from '../operation-errors.ts';
import type { VolumeDataContext } from '../volume-data-context.ts';
import { VolumeNode } from '../volume-node.ts';
import type { Turn } from './node-budget.ts';
import { operationsOf, pinsOf } from './operation-records.ts';
import { holdsUsersSinceMs, nodesNeededBy, type Phase, rulesOf } from './phases.ts';
import { proposePins } from './pin-writes.ts';
import type { EncodedState } from './state-codec.ts';

const BARRIER_DEADLINE_MS = 10_000;
const POLL_MS = 50;
/** How long a node whose tunnels still work gets to open a new session. */
const RETURN_WAIT_MS_MAX = 15_000;

/** What a step can store. `parameters` and `notes` are added to the existing ones. */
export interface OperationUpdate
  extends Partial<Pick<VolumeOperation, 'stopsUsers' | 'notes' | 'stoppedContainerIds' | 'unhealthy'>> {
  readonly phase?: Phase;
  readonly parameters?: EncodedState;
  /** Whether the users are stopped or paused from now on. Default: `stopsUsers`. */
  readonly holdsUsers?: boolean;
}

/** The user has asked for the operation to end. */
export class Cancellation extends Error {
  override readonly name = 'Cancellation';
}

type OwnHelper = Omit<HelperSpec, 'operationId'>;
type OwnOptions = Partial<Omit<HelperOptions, 'confirm' | 'awaitNode'>>;

/** One leader's attempt at an operation, or at one part of a stack's: its record, and its access to the nodes. */
export class OperationRun {
  readonly context: VolumeDataContext;
  /** Aborts when leadership is lost, the operation is cancelled, or it fails in the background. */
  readonly signal: AbortSignal;
  /** What `quote` has marked. The parts of an operation share it, because they end with one error. */
  outputs = new Set<string>();
  /** Set while the operation has its turn on this part's node. */
  turn: Turn | undefined;
  private readonly initial: VolumeOperation;
  private readonly failed = new AbortController();
  private activeAtMs: number;
  private wasNodeAbsent = false;

  constructor(context: VolumeDataContext, operation: VolumeOperation, signal: AbortSignal) {
    this.context = context;
    this.initial = operation;
    this.signal = AbortSignal.any([signal, this.failed.signal]);
    this.activeAtMs = context.clock.monotonicMs();
  }

  get view(): StoreView {
    return this.context.store.view;
  }

  /** As it is stored now. */
  get operation(): VolumeOperation {
    return this.operationIn(this.view);
  }

  /** The pins that have the operation in progress, each with all of it. Throws OperationFailure if there are none. */
  get pins(): readonly VolumePin[] {
    const pins = pinsOf(this.view, this.initial);
    if (pins.length === 0) throw new OperationFailure('The operation has already ended.');
    const { operation } = this;
    return pins.map((pin) => ({ ...pin, operation }));
  }

  /** The view and the operation with their times on the context's timeline. They are for reading only. */
  get timed(): Pick<OperationRun, 'view' | 'operation'> {
    const view = this.context.timeline.convertView(this.view);
    return { view, operation: this.operationIn(view) };
  }

  /** For how long the users have been stopped or paused. Undefined if they are not. */
  get heldMs(): number | undefined {
    const sinceMs = holdsUsersSinceMs(this.timed.operation);
    return sinceMs === undefined ? undefined : this.context.timeline.nowMs() - sinceMs;
  }

  /** How long ago it last changed its phase or moved any data. */
  get idleMs(): number {
    return this.context.clock.monotonicMs() - this.activeAtMs;
  }

  /** Ends the operation from outside its steps. */
  fail(reason: Error): void {
    this.failed.abort(reason);
  }

  /** Throws DockerError if the node cannot be asked. */
  node(nodeId: string): VolumeNode {
    const isHostPath = (name: string): boolean =>
      servicesMounting(this.view, name).some(({ mount }) => mount.type === 'bind');
    return new VolumeNode(this.context.pool.engine(nodeId), this.signal, isHostPath);
  }

  isReachable(nodeId: string): boolean {
    return this.context.pool.engines().some((engine) => engine.nodeId === nodeId);
  }

  /** A node that the phase needs, and that is away now. `hasMissedNode` remembers that there was one. */
  findAbsentNode(): string | undefined {
    const nodeId = nodesNeededBy(this.operation).find((id) => !this.isReachable(id));
    this.wasNodeAbsent ||= nodeId !== undefined;
    return nodeId;
  }

  /** Whether a node was away at some time since `beginAttempt`. */
  hasMissedNode(): boolean {
    return this.findAbsentNode() !== undefined || this.wasNodeAbsent;
  }

  beginAttempt(): void {
    this.wasNodeAbsent = false;
  }

  startHelper(nodeId: string, spec: OwnHelper, options: OwnOptions = {}): Promise<Helper> {
    const engine = this.context.pool.engine(nodeId);
    return startHelper(engine, this.owned(spec), this.fenced(nodeId, options));
  }

  runHelper(
    nodeId: string,
    spec: OwnHelper,
    options: OwnOptions & { readonly input?: string | Uint8Array } = {},
  ): ReturnType<typeof runHelper> {
    const engine = this.context.pool.engine(nodeId);
    return runHelper(engine, this.owned(spec), this.fenced(nodeId, options));
  }

  /** What ties a helper on that node to this run. */
  helperOptions(nodeId: string): HelperOptions {
    return {
      signal: this.signal,
      confirm: () => this.confirmLeadership(),
      awaitNode: () => this.waitUntil(() => this.isReachable(nodeId), RETURN_WAIT_MS_MAX),
    };
  }

  /** Rejects unless this manager still led the cluster at some moment after the call. */
  async confirmLeadership(): Promise<void> {
    const { store } = this.context;
    await store.readBarrier({ deadlineMs: BARRIER_DEADLINE_MS });
    this.signal.throwIfAborted();
    if (!store.leadership().isReadyLeader) throw new Interruption('the leader changed');
  }

  report(doneBytes: number, totalBytes: number): void {
    const { progress } = this.context;
    if (progress.of(this.initial.id).doneBytes !== doneBytes) this.reportActivity();
    progress.report(this.initial.id, { doneBytes, totalBytes });
  }

  /** Reports the sum of several pieces of work, with these expected sizes. Returns the function for each to call. */
  reportParts<Key>(sizes: ReadonlyMap<Key, number>): (key: Key, doneBytes: number, totalBytes?: number) => void {
    const [done, totals] = [new Map<Key, number>(), new Map(sizes)];
    const sumOf = (all: ReadonlyMap<Key, number>): number => [...all.values()].reduce((sum, bytes) => sum + bytes, 0);
    this.report(0, sumOf(totals));
    return (key, doneBytes, totalBytes = sizes.get(key) ?? 0) => {
      done.set(key, Math.min(doneBytes, totalBytes));
      totals.set(key, totalBytes);
      this.report(sumOf(done), sumOf(totals));
    };
  }

  reportActivity(): void {
    this.activeAtMs = this.context.clock.monotonicMs();
  }

  /** `awaited` ends the sentence "waiting for …". Such a wait has a deadline of its own. */
  reportWait(awaited: string | undefined): void {
    if (awaited === undefined) this.reportActivity();
    this.context.progress.report(this.initial.id, { awaited: awaited ?? '' });
  }

  /** Returns the output of a command, task or log for use in a message, and has it hidden from viewers there. */
  quote(output: string): string {
    this.outputs.add(output);
    return output;
  }

  /** The next version of the operation, made safe to store: it records what its messages quote. */
  withQuotes(next: VolumeOperation): VolumeOperation {
    return withQuotedOutput(next, this.operation, [...this.outputs]);
  }

  /** Stores the update in all of the operation's pins, in one transaction with `change`. */
  async save(update: OperationUpdate, change?: (pin: VolumePin) => VolumePin): Promise<void> {
    await proposePins(this.context, this.signal, () => this.pinsWith(update, change));
  }

  /** The pins that `save` is about to store. */
  pinsWith(update: OperationUpdate, change = (pin: VolumePin): VolumePin => pin): readonly VolumePin[] {
    if (update.phase !== undefined) {
      this.report(0, 0);
      this.reportActivity();
    }
    const pins = this.pins;
    const operation = this.withQuotes(this.updated(update, this.context.clock.wallTimeMs()));
    return pins.map((pin) => ({ ...change(pin), operation }));
  }

  /** Polls until the condition holds. False if it still does not after `limitMs`. */
  async waitUntil(condition: () => boolean | Promise<boolean>, limitMs: number, periodMs = POLL_MS): Promise<boolean> {
    const { clock } = this.context;
    const endsAtMs = clock.monotonicMs() + limitMs;
    for (;;) {
      this.signal.throwIfAborted();
      if (await condition()) return true;
      if (clock.monotonicMs() >= endsAtMs) return false;
      await clock.sleep(periodMs, this.signal);
    }
  }

  private operationIn(view: StoreView): VolumeOperation {
    const { id, volumes } = this.initial;
    const stored = operationsOf(view.get('pin', volumes[0] ?? ''));
    return stored.find((one) => one.id === id && !isSummary(one)) ?? this.initial;
  }

  private updated({ holdsUsers: given, ...update }: OperationUpdate, nowMs: number): VolumeOperation {
    const before = this.operation;
    const notes = [...new Set([...before.notes, ...(update.notes ?? [])])];
    const after = { ...before, ...update, notes, parameters: { ...before.parameters, ...update.parameters } };
    // An accepted cancellation must win against the step that changes the volume.
    const isLeavingOpen = rulesOf(before).stage === 'open' && rulesOf(after).stage !== 'open';
    if (before.cancelRequested && isLeavingOpen) throw new Cancellation();
    const holdsUsers = given ?? update.stopsUsers;
    const { resumedAtMs = nowMs, ...held } = after;
    if (holdsUsers === true) return { ...held, stoppedAtMs: nowMs };
    return holdsUsers === false && after.stoppedAtMs !== undefined ? { ...held, resumedAtMs } : after;
  }

  /** Ties a helper to the operation. It is urgent while users are stopped, as a low weight would prolong the stop. */
  private owned(spec: OwnHelper): HelperSpec {
    return { isUrgent: holdsUsersSinceMs(this.operation) !== undefined, ...spec, operationId: this.initial.id };
  }

  private fenced<T extends OwnOptions>(nodeId: string, options: T): T & HelperOptions {
    const signal = options.signal === undefined ? this.signal : AbortSignal.any([this.signal, options.signal]);
    return { ...options, ...this.helperOptions(nodeId), signal };
  }
}
