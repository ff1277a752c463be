import type { ObservedAddress } from '@skep/adapter-iproute';
import type { NetworkFinding, NodeRoute } from '@skep/contracts';
import { findReservedOverlap, RESERVED_OVERLAP_REMEDY, type ReservedRanges } from '@skep/objects';
import { finding } from './finding.ts';

/** Findings about the node's own addresses. `networks` are its addresses and routes, excluding Skep's. */
export function addressFindings(
  { nodeAddress, ranges }: { readonly nodeAddress: string; readonly ranges: ReservedRanges },
  addresses: readonly ObservedAddress[],
  networks: readonly NodeRoute[],
): NetworkFinding[] {
  const findings: NetworkFinding[] = [];
  if (!nodeAddress.startsWith('127.') && !addresses.some(({ address }) => address === nodeAddress)) {
    const message = `No interface of the node has its advertised address, ${nodeAddress}.`;
    const remedy = 'Restore the address, or run "swarmctl set-address ADDRESS" on the node.';
    findings.push(finding('advertise-address', 'error', message, remedy));
  }
  const overlap = findReservedOverlap(ranges, networks);
  if (overlap !== undefined) {
    const message = `On the node, ${overlap}, so machines there may be unreachable.`;
    findings.push(finding('reserved-range', 'warning', message, RESERVED_OVERLAP_REMEDY));
  }
  return findings;
}
