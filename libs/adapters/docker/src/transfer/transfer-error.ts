import { messageOf } from '@skep/base';

/** Why an image was not transferred. The message completes "cannot copy the image: ". */
export class TransferError extends Error {
  override readonly name = 'TransferError';
  /** A disk had no room. A whole copy needs less, because it is streamed from one engine into the other. */
  readonly lacksRoom: boolean;

  constructor(message: string, { lacksRoom = false, cause }: { lacksRoom?: boolean; cause?: unknown } = {}) {
    super(message, { cause });
    this.lacksRoom = lacksRoom;
  }
}

export function toTransferError(cause: unknown): TransferError {
  if (cause instanceof TransferError) return cause;
  const message = messageOf(cause);
  // The engine reports a full disk only as text.
  return new TransferError(message, { lacksRoom: /no space left on device|quota exceeded/i.test(message), cause });
}
