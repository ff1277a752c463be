export {
  isLockedError,
  readIfPresent,
  readJson,
  StateError,
  writeFileAtomic,
  writeJson,
} from './atomic-file.ts';
export type { NodeCertificates } from './certificate-files.ts';
export { type InterfaceAddress, originOf, portOriginOf } from './node-address.ts';
export type { NodeSettings } from './node-settings.ts';
export { setAddress } from './set-address.ts';
export { type FormerNode, type NodeState, StateDirectory } from './state-directory.ts';
export { DiskLock, LOCKED_MESSAGE, type LockChange } from './disk-lock.ts';
export { formatUnlockKey, UNLOCK_KEY_BYTES } from './unlock-key.ts';
export { isDiskFull } from './disk-reserve.ts';
