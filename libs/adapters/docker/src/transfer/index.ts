export { ImageReceiver } from './image-receiver.ts';
export { readLoadOutput } from './load-archive.ts';
export { relayTransfer } from './relay-transfer.ts';
export { sendImage } from './send-image.ts';
export { StagingArea } from './staging-area.ts';
export { toTransferError, TransferError } from './transfer-error.ts';
export { FileChannel, fileReaderOf, idOfSet, sendFiles } from './file-transfer.ts';
export { requireRoom } from './disk-room.ts';
export type { Message } from './channel.ts';
