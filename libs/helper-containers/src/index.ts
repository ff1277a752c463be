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
export { exclusionOf, MARK_MARGIN_S, MEASURE_ROOM, NEW_MARK } from './copy-scripts.ts';
export { COPY_FUNCTIONS, LIVE_CODES, MARKED_CODES } from './copy-rule.ts';
export { type CopyEnd, type CopyPass, type CopyResult, copyBetweenNodes, type NodeCopy } from './node-copy.ts';
export { LINK_PIPES } from './node-copy-scripts.ts';
