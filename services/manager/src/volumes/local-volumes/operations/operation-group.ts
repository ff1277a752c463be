import { mustExist } from '@skep/base';
import type { StackOperation, VolumeOperation, VolumePin } from '@skep/contracts';
import { proposeUntilApplied } from '../../../state/reconcile/propose-changes.ts';
import { isInterruption } from '../operation-errors.ts';
import { writePins } from './operation-records.ts';
import { Cancellation, type OperationRun, type OperationUpdate } from './operation-run.ts';
import { isInPhase, type OperationKind, type Phase, rulesOf } from './phases.ts';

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

  /** Like OperationRun.save, for all parts in one transaction. */
  async save(
    update: OperationUpdate | ((part: OperationRun) => OperationUpdate),
    change?: (pin: VolumePin, part: OperationRun) => VolumePin,
  ): Promise<void> {
    const pinsOf = (part: OperationRun): readonly VolumePin[] =>
      part.pinsWith(typeof update === 'function' ? update(part) : update, change && ((pin) => change(pin, part)));
    await proposeUntilApplied(this.lead.context, this.lead.signal, () => writePins(this.parts.flatMap(pinsOf)));
  }
}
