import { type Duplex, finished } from 'node:stream';
import type { ImageTransfer } from '@skep/contracts';
import { Channel } from './channel.ts';

/**
 * Connects the two ends of a transfer. Resolves with the image's ID on the target, and rejects with TransferError. The
 * caller closes both streams.
 */
export async function relayTransfer(
  source: Duplex,
  target: Duplex,
  onProgress: (progress: ImageTransfer) => void,
): Promise<string> {
  const [toSource, fromTarget] = [new Channel(source), new Channel(target)];
  // The target knows whether it still needs the source.
  finished(source, { writable: false }, () => target.end());
  source.pipe(target, { end: false });
  for (;;) {
    const message = await fromTarget.read();
    if (message.progress !== undefined) onProgress(message.progress);
    else toSource.post(message);
    if (message.loadedId !== undefined) return message.loadedId;
  }
}
