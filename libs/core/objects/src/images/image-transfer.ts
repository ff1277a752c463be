import type { ImageTransfer } from '@skep/contracts';
import { formatBytes } from '../byte-size.ts';
import { describePace, type Pace } from '../pace.ts';

/** Whether all layers have arrived. The engine may still be unpacking them. */
export function isTransferred({ doneBytes, totalBytes }: ImageTransfer): boolean {
  return doneBytes >= totalBytes;
}

/** A line of progress. Until the end, the total is an estimate from the sizes that the source has listed. */
export function describeTransfer(image: string, transfer: ImageTransfer, pace?: Pace): string {
  const { doneBytes, totalBytes, presentBytes } = transfer;
  const name = image.replace(/@.*/, '');
  const present = presentBytes === 0 ? '' : `, ${formatBytes(presentBytes)} were there already`;
  const amount = `${formatBytes(doneBytes)} of about ${formatBytes(totalBytes)}${describePace(pace ?? {})}`;
  return isTransferred(transfer)
    ? `copied ${formatBytes(totalBytes)} of image ${name}${present}`
    : `copying image ${name}: ${amount}${present}`;
}
