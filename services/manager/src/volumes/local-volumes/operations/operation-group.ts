import { compareText, mustExist } from '@skep/base';
import type { StackOperation, VolumeOperation, VolumePin } from '@skep/contracts';
import { hostnameIn } from '@skep/objects';
import { isInterruption } from '../operation-errors.ts';
import { type Claim, NodeBudget } from './node-budget.ts';
import { Cancellation, type OperationRun, type OperationUpdate } from './operation-run.ts';
import { isInPhase, type OperationKind, type Phase, rulesOf } from './phases.ts';
import { mustFit, proposePins } from './pin-writes.ts';

type PartUpdate = OperationUpdate | ((part: OperationRun) => OperationUpdate);
type PinChange = (pin: VolumePin, part: OperationRun) => VolumePin;

/** What one kind of operation does. */
export interface OperationRunner {
  readonly kind: OperationKind;
  /** Continues from the stored phase. It is called again after an interruption, and by the next leader. */
  run(group: OperationGroup): Promise<void>;
  /** Undoes what must not outlast a part, however it ends. Repeated until it resolves. */
  cleanUp?(run: OperationRun): Promise<void>;
  /** Changes a pin in the transaction that ends the operation. */
  conclude?(pin: VolumePin, ended: VolumeOperation): VolumePin;
}

/**
 * The parts of an operation, which advance and end together. Each has volumes of one node. Only a stack's backup or
 * restore has more than one.
 */
export class OperationGroup {
  readonly parts: readonly OperationRun[];
  /** The part that represents the group in whatever all parts share. */
  readonly lead: OperationRun;

  constructor(parts: readonly OperationRun[]) {
    this.parts = parts;
    this.lead = mustExist(parts[0], "an operation's part");
    for (const part of parts) part.outputs = this.lead.outputs;
  }

  get stack(): StackOperation | undefined {
    return this.lead.operation.stack;
  }

  get volumes(): readonly string[] {
    return this.parts.flatMap(({ operation }) => operation.volumes);
  }

  /** How long ago any part last changed its phase or moved data. */
  get idleMs(): number {
    return Math.min(...this.parts.map(({ idleMs }) => idleMs));
  }

  /** Whether any part is in one of the phases. */
  isIn(...phases: readonly Phase[]): boolean {
    return this.parts.some(({ operation }) => isInPhase(operation, ...phases));
  }

  fail(reason: Error): void {
    for (const part of this.parts) part.fail(reason);
  }

  /**
   * Whether another attempt follows the error. An absence also shows as a storage that cannot be reached, an image that
   * no node has, or a wait that runs out. So while the volumes are untouched, only an attempt that had its nodes
   * throughout can fail the operation.
   */
  isPassing(error: unknown): boolean {
    if (isInterruption(error)) return true;
    const isOpen = rulesOf(this.lead.operation).stage === 'open';
    return isOpen && !(error instanceof Cancellation) && this.parts.some((part) => part.hasMissedNode());
  }

  /** Does the work for the parts at the same time. It rejects only when all have settled. */
  async each<T>(work: (part: OperationRun) => Promise<T>, parts = this.parts): Promise<T[]> {
    const errors: unknown[] = [];
    const attempts = parts.map((part) =>
      work(part).catch((error: unknown) => {
        errors.push(error);
        if (parts.length > 1) this.failEarly(part, error);
        throw error;
      }),
    );
    await Promise.allSettled(attempts);
    if (errors.length > 0) throw errors[0];
    return Promise.all(attempts);
  }

  /** Does the work when the nodes that read or receive the data have room for it. See NodeBudget. */
  async inTurn<T>(claim: Claim, work: () => Promise<T>): Promise<T> {
    const { lead } = this;
    const { budgets } = lead.context;
    const byNode = Map.groupBy(this.parts, ({ operation }) => operation.targetNodeId || operation.sourceNodeId);
    const hold = async ([nodeId, ...others]: readonly string[]): Promise<T> => {
      lead.reportWait(nodeId === undefined ? undefined : `its turn on node ${hostnameIn(lead.view, nodeId)}`);
      if (nodeId === undefined) return work();
      const budget = budgets.get(nodeId) ?? new NodeBudget(() => lead.view.get('node', nodeId)?.description?.resources);
      budgets.set(nodeId, budget);
      return budget.hold(claim, lead.signal, (turn) => {
        for (const part of byNode.get(nodeId) ?? []) part.turn = turn;
        return hold(others);
      });
    };
    // In one order for all operations, so that two never wait for each other.
    return hold([...byNode.keys()].sort(compareText)).finally(() => {
      for (const part of this.parts) part.turn = undefined;
    });
  }

  /** Like `each`, for items of the parts and within `inTurn`: each node works on as many as it has room for. */
  async eachInTurn<T extends { readonly run: OperationRun }>(
    items: readonly T[],
    work: (item: T) => Promise<void>,
    isUrgent?: boolean,
  ): Promise<void> {
    const attempt = (item: T): Promise<void> =>
      work(item).catch((error: unknown) => {
        if (items.length > 1) this.failEarly(item.run, error);
        throw error;
      });
    const byTurn = Map.groupBy(items, ({ run }) => mustExist(run.turn, "the operation's turn"));
    await allSettled([...byTurn].map(([turn, own]) => turn.each(own, attempt, isUrgent)));
  }

  /** Like OperationRun.save, for all parts in one transaction. It interrupts no users unless it could also end. */
  async save(update: PartUpdate, change?: PinChange): Promise<void> {
    const { context, signal } = this.lead;
    const isHolding = this.parts.some((part) => updateFor(part, update).holdsUsers === true);
    await proposePins(context, signal, () => {
      const pins = this.pinsWith(update, change);
      if (isHolding) mustFit(context.store.view, pins);
      return pins;
    });
  }

  /** The pins that `save` would store. */
  pinsWith(update: PartUpdate, change?: PinChange): readonly VolumePin[] {
    return this.parts.flatMap((part) => part.pinsWith(updateFor(part, update), change && ((pin) => change(pin, part))));
  }

  /** The other work need not finish a copy that will be thrown away. */
  private failEarly({ operation }: OperationRun, error: unknown): void {
    if (rulesOf(operation).stage === 'open' && !this.isPassing(error)) this.fail(error as Error);
  }
}

function updateFor(part: OperationRun, update: PartUpdate): OperationUpdate {
  return typeof update === 'function' ? update(part) : update;
}

/** As `Promise.all`, but nothing is still running when it rejects. */
export async function allSettled<const T extends readonly unknown[]>(
  promises: T,
): Promise<{ -readonly [At in keyof T]: Awaited<T[At]> }> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
