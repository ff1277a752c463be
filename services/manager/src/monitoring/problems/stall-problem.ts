import type { Node, Problem } from '@skep/contracts';
import { durationText, hostnameOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { nodeDownId, toProblem } from './problem.ts';

const STALLS_MIN = 3;
const WINDOW_MS = 60 * 60_000;

/** A warning for a node that has repeatedly been down for a short time. Each stall alone is easily missed. */
export function stallProblem(view: StoreView, node: Node, nowMs: number): Problem | undefined {
  const stalls = (node.stalls?.items ?? []).filter(({ endedAtMs }) => Math.abs(nowMs - endedAtMs) < WINDOW_MS);
  if (stalls.length < STALLS_MIN) return undefined;
  const longestMs = Math.max(...stalls.map(({ downMs }) => downMs)) + (view.cluster()?.spec.nodeDownGraceMs ?? 0);
  return toProblem({
    key: 'stalls',
    kind: 'node-fault',
    severity: 'warning',
    subject: 'node',
    subjectId: node.id,
    causeId: nodeDownId(node.id),
    title: `Node ${hostnameOf(node)} keeps stalling`,
    reason:
      `It fell silent and returned at least ${stalls.length} times in the last hour, for up to ` +
      `${durationText(Math.ceil(longestMs / 1_000) * 1_000)}. Check its CPU, memory, disk and network, or allow for ` +
      'longer stalls with "swarmctl cluster update --node-down-grace".',
    command: `swarmctl node inspect --pretty ${node.id.slice(0, 12)}`,
  });
}
