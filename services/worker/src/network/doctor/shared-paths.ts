import type { NetworkState, NodeNetwork, SilentPath } from '@skep/contracts';
import { reachablePeers } from '../host/host-plan.ts';
import { KEY_SLOTS, wireguardPort } from '../model/data-plane-names.ts';
import { hasReached } from '../model/encryption-stage.ts';

/** A tunnel to another node that may carry traffic. */
export interface SharedPath extends SilentPath {
  /** Unique among a node's paths, and the same in every state. */
  readonly name: string;
  readonly meshIndex: number;
  readonly isEncrypted: boolean;
}

/**
 * The tunnels of the node `ownId` that may carry traffic, in the order of the peers. If one node has a path that
 * `sends`, the other end has that path too, so both ends probe it.
 */
export function computeSharedPaths(state: NetworkState, ownId: string): readonly SharedPath[] {
  if (state.meshIndex === 0) return [];
  const joined = state.networks.filter((network) => membersOf(network).includes(ownId));
  const encrypted = new Set(joined.filter((network) => network.encrypted === true).flatMap(membersOf));
  const published = state.ports.flatMap(({ backends }) => backends.map(({ nodeId }) => nodeId));
  const routed = (state.routing?.backends ?? []).flatMap(({ tasks }) => tasks.map(({ nodeId }) => nodeId));
  const overlaid = joined.filter((network) => network.encrypted !== true).flatMap(membersOf);
  const plain = new Set([...overlaid, ...published, ...routed]);
  // Every node forwards published ports, and the state does not say which nodes run a proxy.
  const receivesFromAny = published.includes(ownId) || (state.routing?.ports.length ?? 0) > 0;
  const vxlan = { isEncrypted: false, udpPorts: [state.vxlanPort] };
  const wireguard = { isEncrypted: true, udpPorts: KEY_SLOTS.map((slot) => wireguardPort(state.vxlanPort, slot)) };
  return reachablePeers(state).flatMap(({ nodeId, meshIndex }): SharedPath[] => {
    const sends = plain.has(nodeId);
    if (hasReached(state, 'sending')) {
      const path = {
        ...wireguard,
        name: `${nodeId}/wireguard`,
        nodeId,
        meshIndex,
        sends: sends || encrypted.has(nodeId),
      };
      return path.sends || receivesFromAny ? [path] : [];
    }
    return [
      ...(sends || receivesFromAny ? [{ ...vxlan, name: `${nodeId}/vxlan`, nodeId, meshIndex, sends }] : []),
      ...(encrypted.has(nodeId) ? [{ ...wireguard, name: `${nodeId}/wireguard`, nodeId, meshIndex, sends: true }] : []),
    ];
  });
}

/** The node of each task and standalone container on the network. */
function membersOf({ endpoints, containers }: NodeNetwork): string[] {
  return [...endpoints, ...containers].map(({ nodeId }) => nodeId);
}
