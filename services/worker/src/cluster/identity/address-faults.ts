import type { NodeFault, NodeRoute } from '@skep/contracts';
import { findReservedOverlap, RESERVED_OVERLAP_REMEDY, type ReservedRanges } from '@skep/objects';
import type { NodeAddress } from './address-guard.ts';

/** A node that others cannot reach must get no tasks, unless no other can get them. */
export function addressFault({ problem, runsAlone }: NodeAddress): NodeFault | undefined {
  return problem === undefined ? undefined : { kind: 'address fault', message: problem, blocksTasks: !runsAlone };
}

/** It blocks no tasks: only the machines in the overlap are out of reach. */
export function overlapFault(ranges: ReservedRanges, networks: readonly NodeRoute[]): NodeFault | undefined {
  const overlap = findReservedOverlap(ranges, networks);
  if (overlap === undefined) return undefined;
  const message = `On this node, ${overlap}, so machines there may be unreachable. ${RESERVED_OVERLAP_REMEDY}`;
  return { kind: 'address overlap', message, blocksTasks: false };
}
