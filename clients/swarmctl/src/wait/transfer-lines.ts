import type { NodeTransfer } from '@skep/contracts';
import { computePace, describeTransfer, isTransferred, type Pace } from '@skep/objects';

/** Where lines cannot change in place, a transfer gets one for each of this many equal parts. */
const STEP_COUNT = 10;

/** Turns the transfers of images into lines. Services with the same image share a node's transfer, and its lines. */
export class TransferLines {
  private readonly isTty: boolean;
  /** By node and image: the last step that was printed. */
  private readonly steps = new Map<string, number>();
  private readonly paces = new Map<string, Pace>();

  constructor(isTty: boolean) {
    this.isTty = isTty;
  }

  /** `notes` are new and stay. `moving` are for a terminal, and replace those of the last call. */
  take(
    transfers: readonly NodeTransfer[],
    atMs: number,
  ): { readonly notes: readonly string[]; readonly moving: readonly string[] } {
    const notes: string[] = [];
    const moving: string[] = [];
    for (const { nodeId, nodeName, image, transfer } of transfers) {
      const key = `${nodeId} ${image}`;
      const pace = computePace(this.paces.get(key), { ...transfer, phase: image, atMs });
      this.paces.set(key, pace);
      const line = `node ${nodeName}: ${describeTransfer(image, transfer, pace)}`;
      // It can end again, with more bytes, if a layer has to be sent once more.
      const step = isTransferred(transfer)
        ? STEP_COUNT + transfer.doneBytes
        : Math.floor((STEP_COUNT * transfer.doneBytes) / transfer.totalBytes);
      if (this.isTty && step < STEP_COUNT) moving.push(line);
      else if (step > (this.steps.get(key) ?? -1)) {
        this.steps.set(key, step);
        notes.push(line);
      }
    }
    return { notes, moving };
  }
}
