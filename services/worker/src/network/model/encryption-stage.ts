import type { NetworkState } from '@skep/contracts';
import { ENCRYPTION_STAGE } from '@skep/objects';

/** Whether the cluster's encryption is at this stage or beyond it. */
export function hasReached(state: NetworkState | undefined, stage: keyof typeof ENCRYPTION_STAGE): boolean {
  return (state?.encryptionStage ?? ENCRYPTION_STAGE.off) >= ENCRYPTION_STAGE[stage];
}

/** Whether the node needs WireGuard devices, for the whole cluster or for a network. */
export function needsTunnels(state: NetworkState): boolean {
  return hasReached(state, 'tunnels') || state.networks.some(({ encrypted }) => encrypted === true);
}
