/** What a node knows of itself and its cluster, besides its certificates. */
export interface NodeSettings {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: 'worker' | 'manager';
  /** host:port of the managers last heard of. */
  readonly managerAddresses: readonly string[];
  /** host:port at which other nodes reach this one. */
  readonly advertiseAddress: string;
  /** The interface on which the address was detected. The node follows its address. Absent if it was given. */
  readonly addressInterface?: string;
  /** No interface had the address when it was given: a 1:1 NAT translates it. */
  readonly isAddressTranslated?: boolean;
  /** The cluster's reserved range. Absent for the default. */
  readonly reservedRange?: string;
  /** host:port the manager listens on. */
  readonly listenAddress: string;
  /** The operator gave no port, so the node may pick a free one when it becomes a manager. */
  readonly isPortAutomatic?: boolean;
  /** Its member id in the raft configuration, while it is one. */
  readonly raftId?: string;
}

export function isNodeSettings(value: unknown): value is NodeSettings {
  if (typeof value !== 'object' || value === null) return false;
  const settings = value as Record<string, unknown>;
  const texts = ['nodeId', 'clusterId', 'advertiseAddress', 'listenAddress'].map((name) => settings[name]);
  const optional = ['raftId', 'addressInterface', 'reservedRange'].map((name) => settings[name]);
  const addresses = settings['managerAddresses'];
  return (
    texts.every((text) => typeof text === 'string') &&
    (settings['role'] === 'worker' || settings['role'] === 'manager') &&
    Array.isArray(addresses) &&
    addresses.every((address) => typeof address === 'string') &&
    optional.every((text) => text === undefined || typeof text === 'string')
  );
}
