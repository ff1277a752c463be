export { mapInBatches } from './batches.ts';
export { withFreshRead } from './conflict.ts';
export { type Control, PLAN_DEADLINE_MS, READ } from './control.ts';
export { type FailedCall, failedWith, isFailedCall } from './failed-call.ts';
export { type FileMethods, fileMethods, type FileObject } from './file-objects.ts';
export {
  type ListedService,
  listNetworks,
  listNodes,
  listServices,
  listTasks,
  listVolumes,
  readPages,
} from './listing.ts';
export { pinImage } from './image-pin.ts';
export { RegistryLookups } from './registry-lookups.ts';
export { serviceWarningsOf } from './service-warnings.ts';
