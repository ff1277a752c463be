import type { ImageTransfer } from '@skep/contracts';
import { formatBytes } from '../byte-size.ts';

/** Whether all layers have arrived. The engine may still be unpacking them. */
export function isTransferred({ doneBytes, totalBytes }: ImageTransfer): boolean {
  return doneBytes >= totalBytes;
}

/** A line of progress. Until the end, the total is an estimate from the sizes that the source has listed. */
export function describeTransfer(image: string, transfer: ImageTransfer): string {
  const { doneBytes, totalBytes, presentBytes } = transfer;
  const name = image.replace(/@.*/, '');
  const present = presentBytes === 0 ? '' : `, ${formatBytes(presentBytes)} were there already`;
  return isTransferred(transfer)
    ? `copied ${formatBytes(totalBytes)} of image ${name}${present}`
    : `copying image ${name}: ${formatBytes(doneBytes)} of about ${formatBytes(totalBytes)}${present}`;
}
