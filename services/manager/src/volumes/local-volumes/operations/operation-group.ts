import { mustExist } from '@skep/base';
import type { StackOperation, VolumeOperation, VolumePin } from '@skep/contracts';
import { isInterruption } from '../operation-errors.ts';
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
        // The others need not finish a copy that will be thrown away.
        if (parts.length > 1 && rulesOf(part.operation).stage === 'open' && !this.isPassing(error))
          this.fail(error as Error);
        throw error;
      }),
    );
    await Promise.allSettled(attempts);
    if (errors.length > 0) throw errors[0];
    return Promise.all(attempts);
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
}

function updateFor(part: OperationRun, update: PartUpdate): OperationUpdate {
  return typeof update === 'function' ? update(part) : update;
}
