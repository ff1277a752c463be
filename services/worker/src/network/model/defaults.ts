import { DEFAULT_RESERVED_RANGES } from '@skep/objects';

export const NETWORK_AGENT_DEFAULTS = {
  ranges: DEFAULT_RESERVED_RANGES,
  translatedAddress: undefined,
  nodeId: '',
  accelerator: undefined,
  // What tables in containers hold is compared in every other look, so twice this and the time that a look takes must
  // stay below the minute that is promised.
  resyncPeriodMs: 25_000,
};
