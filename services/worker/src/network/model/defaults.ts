import { DEFAULT_RESERVED_RANGES } from '@skep/objects';

export const NETWORK_AGENT_DEFAULTS = {
  ranges: DEFAULT_RESERVED_RANGES,
  translatedAddress: undefined,
  nodeId: '',
  accelerator: undefined,
  // The contents of containers' tables are compared on every second resync. Twice this period plus the duration of a
  // resync must therefore stay below the minute within which drift is promised to be repaired.
  resyncPeriodMs: 25_000,
};
