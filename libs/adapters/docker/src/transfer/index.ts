export { ImageReceiver } from './image-receiver.ts';
export { readLoadOutput } from './load-archive.ts';
export { relayTransfer } from './relay-transfer.ts';
export { sendImage } from './send-image.ts';
export { StagingArea } from './staging-area.ts';
export { TransferError } from './transfer-error.ts';
