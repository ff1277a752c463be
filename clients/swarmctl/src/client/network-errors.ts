import type { NetworkFinding } from '@skep/contracts';
import type { Connection } from './connection.ts';

const PROBE_MS = 3_000;
const PROBE_DEADLINE_MS = 30_000;

/** Probes the paths between all nodes, and to the managers. */
export async function findNetworkErrors({ control }: Connection): Promise<readonly NetworkFinding[]> {
  const request = { durationMs: PROBE_MS, nodes: [] };
  const { findings } = await control.diagnoseNetwork(request, { deadlineMs: PROBE_DEADLINE_MS });
  return findings.filter(({ severity }) => severity === 'error');
}

export function describeFinding({ message, remedy }: NetworkFinding): string {
  return `${message} ${remedy}`;
}
