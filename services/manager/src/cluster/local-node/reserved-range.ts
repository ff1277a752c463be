import type { NodeRoute } from '@skep/contracts';
import {
  DEFAULT_RESERVED_RANGES,
  findReservedOverlap,
  findReservedRangeProblem,
  suggestReservedRange,
  toReservedRanges,
} from '@skep/objects';
import { RpcError } from '@skep/ports';

/**
 * What a new cluster stores of its reserved range: nothing for the default. Throws RpcError `invalid-argument` if the
 * range is invalid, or overlaps one of the first machine's networks.
 */
export function resolveReservedRange(
  given: string | undefined,
  networks: readonly NodeRoute[],
): { readonly reservedRange?: string } {
  const problem = given === undefined ? undefined : findReservedRangeProblem(given);
  if (problem !== undefined) throw new RpcError('invalid-argument', problem);
  const ranges = toReservedRanges(given);
  const overlap = findReservedOverlap(ranges, networks);
  if (overlap === undefined)
    return ranges.whole === DEFAULT_RESERVED_RANGES.whole ? {} : { reservedRange: ranges.whole };
  throw new RpcError(
    'invalid-argument',
    `Cannot create a cluster on this machine: ${overlap}. Choose a /14 that none of your networks uses: ` +
      `"swarmctl init --reserved-range ${suggestReservedRange(networks) ?? 'CIDR'}".`,
  );
}
