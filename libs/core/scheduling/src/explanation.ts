import { compareText } from '@skep/base';
import type { PlacementExplanation, PlacementReason } from '@skep/contracts';
import { activationRemedy, hostnameOf } from '@skep/objects';
import type { Filter } from './filters.ts';
import type { Candidate } from './node-usage.ts';

/** The maximum number of node IDs listed for each reason. `nodeCount` still counts all of them. */
export const NODES_NAMED_MAX = 5;

/** What a summary has before and after its causes. */
const [OPENING, CLOSING] = ['no suitable node (', ')'];
const ABSENT_NODE = '. It would fit on node ';

/**
 * Explains why no node is suitable, as a list of reasons and as one sentence: "no suitable node (2 nodes not available
 * for new tasks; insufficient memory on 1 node)". Each node counts for the first filter that rejects it. The most
 * common reason comes first.
 */
export function explainRefusal(filters: readonly Filter[], candidates: readonly Candidate[]): PlacementExplanation {
  const { sentences, reasons } = countReasons(filters, candidates);
  const nodeCount = candidates.length;
  if (nodeCount === 0) return { summary: summaryOf('the cluster has no nodes'), nodeCount, reasons: [] };
  return {
    summary: `${summaryOf(sentences.join('; '))}${describeAbsentNode(filters, candidates)}`,
    nodeCount,
    reasons,
  };
}

/** Sentences about a node that meets the task's constraints and would take it, if that node is down or not active. */
function describeAbsentNode(filters: readonly Filter[], candidates: readonly Candidate[]): string {
  if (!filters.some(({ code }) => code === 'constraint')) return '';
  const { node } =
    candidates.find(
      (one) =>
        (one.node.status.state === 'down' || one.node.spec.availability !== 'active') &&
        filters.every((filter) => filter.code === 'not-ready' || filter.accepts(one)),
    ) ?? {};
  if (node === undefined) return '';
  const fit = `${ABSENT_NODE}${hostnameOf(node)}, which is`;
  if (node.status.state === 'down') return `${fit} down. Start that node.`;
  return `${fit} ${node.spec.availability === 'drain' ? 'drained' : 'paused'}. ${activationRemedy(hostnameOf(node))}.`;
}

/** Groups the rejected candidates by the first filter that rejects them. Accepted candidates are ignored. */
export function countReasons(
  filters: readonly Filter[],
  candidates: readonly Candidate[],
): { readonly sentences: readonly string[]; readonly reasons: readonly PlacementReason[] } {
  const refusedBy = new Map<Filter, Candidate[]>();
  for (const candidate of candidates) {
    const refuser = filters.find((filter) => !filter.accepts(candidate));
    if (refuser === undefined) continue;
    const refused = refusedBy.get(refuser);
    if (refused === undefined) refusedBy.set(refuser, [candidate]);
    else refused.push(candidate);
  }
  const found = [...refusedBy]
    .map(([filter, refused]) => ({ filter, refused, sentence: filter.explain(refused.length, refused) }))
    .sort((a, b) => b.refused.length - a.refused.length || compareText(a.sentence, b.sentence));
  return {
    sentences: found.map(({ sentence }) => sentence),
    reasons: found.map(({ filter, refused }) => ({
      code: filter.code,
      nodeCount: refused.length,
      text: filter.detail(refused),
      nodeIds: refused.slice(0, NODES_NAMED_MAX).map(({ node }) => node.id),
    })),
  };
}

/** The explanation for a task whose node has left the cluster. */
export function explainGoneNode(nodeId: string): PlacementExplanation {
  const text = `its node ${nodeId} is not in the cluster`;
  const reason: PlacementReason = { code: 'node-gone', nodeCount: 1, text, nodeIds: [nodeId] };
  return { summary: summaryOf(text), nodeCount: 0, reasons: [reason] };
}

function summaryOf(causes: string): string {
  return `${OPENING}${causes}${CLOSING}`;
}

/** The causes in a summary, without a remedy that follows them. Any other text is returned whole. */
export function causesOf(summary: string): string {
  const [causes = ''] = summary.split(ABSENT_NODE);
  return causes.startsWith(OPENING) ? causes.slice(OPENING.length, causes.length - CLOSING.length) : summary;
}
