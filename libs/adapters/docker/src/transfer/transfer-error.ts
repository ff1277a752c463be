import { messageOf } from '@skep/base';

/** Why an image was not transferred. The message completes "cannot copy the image: ". */
export class TransferError extends Error {
  override readonly name = 'TransferError';
  /** There was no room for the layers' files. A whole copy needs none, because it is streamed. */
  readonly lacksRoom: boolean;

  constructor(message: string, { lacksRoom = false, cause }: { lacksRoom?: boolean; cause?: unknown } = {}) {
    super(message, { cause });
    this.lacksRoom = lacksRoom;
  }
}

export function toTransferError(cause: unknown): TransferError {
  if (cause instanceof TransferError) return cause;
  const { code } = { ...(cause as NodeJS.ErrnoException) };
  return new TransferError(messageOf(cause), { lacksRoom: code === 'ENOSPC' || code === 'EDQUOT', cause });
}
