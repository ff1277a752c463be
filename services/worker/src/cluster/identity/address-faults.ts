import type { NodeFault, NodeRoute } from '@skep/contracts';
import { findReservedOverlap, RESERVED_OVERLAP_REMEDY, type ReservedRanges } from '@skep/objects';
import type { NodeAddress } from './address-guard.ts';

/** The fault of a node that others cannot reach. It blocks new tasks, unless no other node could run them. */
export function addressFault({ problem, runsAlone }: NodeAddress): NodeFault | undefined {
  return problem === undefined ? undefined : { kind: 'address fault', message: problem, blocksTasks: !runsAlone };
}

/**
 * The fault of a node whose own networks overlap the cluster's reserved ranges. It blocks no tasks, because only
 * machines in the overlap become unreachable.
 */
export function overlapFault(ranges: ReservedRanges, networks: readonly NodeRoute[]): NodeFault | undefined {
  const overlap = findReservedOverlap(ranges, networks);
  if (overlap === undefined) return undefined;
  const message = `On this node, ${overlap}, so machines there may be unreachable. ${RESERVED_OVERLAP_REMEDY}`;
  return { kind: 'address overlap', message, blocksTasks: false };
}
