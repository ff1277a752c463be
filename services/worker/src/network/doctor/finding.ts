import type { FindingSeverity, NetworkFinding } from '@skep/contracts';

/** A finding of a node about itself. The leader fills in the node. */
export function finding(code: string, severity: FindingSeverity, message: string, remedy: string): NetworkFinding {
  return { code, severity, nodeId: '', peerNodeId: '', message, remedy };
}
