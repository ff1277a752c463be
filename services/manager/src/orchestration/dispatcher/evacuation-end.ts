import type { Node } from '@skep/contracts';
import { type Change, type StoreView, updateOf } from '@skep/store';

/** The node without its evacuation, if its description shows that it has rebooted since. */
export function endEvacuationAfterReboot(node: Node): Node {
  const { evacuation, ...rest } = node;
  return evacuation === undefined || evacuation.bootId === node.description?.bootId ? node : rest;
}

/** Ends the evacuations whose time is up, because their client has gone away without a reboot. */
export function computeEvacuationExpiry(view: StoreView, wallTimeMs: number): readonly Change[] {
  const hasExpired = ({ evacuation }: Node): boolean =>
    evacuation !== undefined && wallTimeMs >= evacuation.startedAtMs + evacuation.durationMs;
  return view
    .list('node')
    .filter(hasExpired)
    .map(({ evacuation: _, ...object }) => updateOf('node', object));
}
