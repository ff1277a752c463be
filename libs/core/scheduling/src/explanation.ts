import { compareText } from '@skep/base';
import type { PlacementExplanation, PlacementReason } from '@skep/contracts';
import type { Filter } from './filters.ts';
import type { Candidate } from './node-usage.ts';

/** Nodes named for each reason; the count says how many there are. */
export const NODES_NAMED_MAX = 5;

/**
 * Why none of the nodes is suitable, in one sentence: "no suitable node (2 nodes not available for new tasks;
 * insufficient memory on 1 node)", and as a table. A node counts for the first filter that refuses it; the commonest
 * reason comes first.
 */
export function explainRefusal(filters: readonly Filter[], candidates: readonly Candidate[]): PlacementExplanation {
  const { sentences, reasons } = countReasons(filters, candidates);
  const nodeCount = candidates.length;
  if (nodeCount === 0) return { summary: 'no suitable node (the cluster has no nodes)', nodeCount, reasons: [] };
  return { summary: `no suitable node (${sentences.join('; ')})`, nodeCount, reasons };
}

/** The reasons alone, for candidates of which some may be accepted. */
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

/** For a task that belongs to a node which is no longer there. */
export function explainGoneNode(nodeId: string): PlacementExplanation {
  const text = `its node ${nodeId} is not in the cluster`;
  const reason: PlacementReason = { code: 'node-gone', nodeCount: 1, text, nodeIds: [nodeId] };
  return { summary: `no suitable node (${text})`, nodeCount: 0, reasons: [reason] };
}
