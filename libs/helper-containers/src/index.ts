export { Interruption, OperationFailure } from './helper-errors.ts';
export type { HelperEngine } from './helper-engine.ts';
export { ensureHelperImage } from './helper-image.ts';
export { demultiplex, ErrorLines } from './helper-output.ts';
export {
  ALL_XATTRS,
  type HelperBind,
  type HelperSpec,
  type HelperVolume,
  READ_CAPABILITIES,
  WRITE_CAPABILITIES,
} from './helper-spec.ts';
export { type Helper, type HelperExit, type HelperOptions, runHelper, startHelper } from './helper-container.ts';
export { createHelper, removeHelper } from './helper-creation.ts';
export { ATTRIBUTE_OPTIONS, exclusionOf, MEASURE_ROOM, NEW_MARK, PARTIAL_CODES } from './copy-scripts.ts';
