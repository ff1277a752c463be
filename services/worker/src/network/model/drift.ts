/**
 * The kinds of drift. `device`: bridges, tunnels and their addresses. `port`: a container detached from its bridge.
 * `firewall-rule`: Skep's iptables rules. `accelerator`: its programs and map entries.
 */
export const DRIFT_KINDS = [
  'container-table',
  'host-table',
  'device',
  'port',
  'forwarding',
  'route',
  'firewall-rule',
  'accelerator',
] as const;

export type DriftKind = (typeof DRIFT_KINDS)[number];
