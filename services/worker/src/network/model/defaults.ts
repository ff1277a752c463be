export const NETWORK_AGENT_DEFAULTS = {
  gatewaySubnet: '10.199.0.0/20',
  nodeId: '',
  accelerator: undefined,
  // What tables in containers hold is compared in every other look, so twice this and the time that a look takes must
  // stay below the minute that is promised.
  resyncPeriodMs: 25_000,
};
