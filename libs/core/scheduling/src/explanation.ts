import { compareText } from '@skep/base';
import type { PlacementExplanation, PlacementReason } from '@skep/contracts';
import type { Filter } from './filters.ts';
import type { Candidate } from './node-usage.ts';

/** The maximum number of node IDs listed for each reason. `nodeCount` still counts all of them. */
export const NODES_NAMED_MAX = 5;

/** What a summary has before and after its causes. */
const [OPENING, CLOSING] = ['no suitable node (', ')'];

/**
 * Explains why no node is suitable, as a list of reasons and as one sentence: "no suitable node (2 nodes not available
 * for new tasks; insufficient memory on 1 node)". Each node counts for the first filter that rejects it. The most
 * common reason comes first.
 */
export function explainRefusal(filters: readonly Filter[], candidates: readonly Candidate[]): PlacementExplanation {
  const { sentences, reasons } = countReasons(filters, candidates);
  const nodeCount = candidates.length;
  if (nodeCount === 0) return { summary: summaryOf('the cluster has no nodes'), nodeCount, reasons: [] };
  return { summary: summaryOf(sentences.join('; ')), nodeCount, reasons };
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

/** The inverse of `summaryOf`. Any other text is returned whole. */
export function causesOf(summary: string): string {
  return summary.startsWith(OPENING) ? summary.slice(OPENING.length, summary.length - CLOSING.length) : summary;
}
