import type { NetworkState, RoutedPort } from '@skep/contracts';
import { gatewayAddressOf, type LocalContainer } from '../model/local-containers.ts';

/** What the proxy's plan and the table of routed ports are computed from. */
export interface RoutingInput {
  readonly state: NetworkState;
  /** Task ID -> address, of this node's containers that accept connections. */
  readonly addresses: ReadonlyMap<string, string>;
}

/** Where this node reaches each container: on the gateway bridge or, if it is not on that, on one of its networks. */
export function taskAddresses(containers: readonly LocalContainer[]): Map<string, string> {
  return new Map(
    containers.flatMap((container) => {
      const address = gatewayAddressOf(container) ?? Object.values(container.addresses).sort().findLast(Boolean);
      return address === undefined ? [] : [[container.taskId, address] as const];
    }),
  );
}

/** Undefined if the task's container is not running. */
export function localAddressOf({ taskId, onHost }: RoutedPort, { addresses }: RoutingInput): string | undefined {
  return onHost ? '127.0.0.1' : addresses.get(taskId);
}
