/**
 * What was found not to be as it was left. `device`: bridges, tunnels and their addresses; `port`: a container that was
 * not plugged in; `firewall-rule`: our rules in iptables; `accelerator`: its programs and where they lead.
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
