import type { ContainerSpec, Meta, NetworkSpec, Placement, ServiceSpec } from '@skep/contracts';

/** The metadata of an object that is not stored yet. The store fills it in. */
export const EMPTY_META: Meta = Object.freeze({ versionIndex: 0, createdAtMs: 0, updatedAtMs: 0 });

/** A container of which nothing is asked but its image. */
export function emptyContainerSpec(image: string): ContainerSpec {
  return {
    image,
    command: [],
    args: [],
    env: [],
    labels: {},
    hostname: '',
    dir: '',
    user: '',
    groups: [],
    tty: false,
    openStdin: false,
    readOnly: false,
    stopSignal: '',
    mounts: [],
    hosts: [],
    capabilityAdd: [],
    capabilityDrop: [],
    sysctls: {},
    ulimits: [],
    oomScoreAdj: 0,
  };
}

/** The spec of which everything is left to defaults but name and image. */
export function emptyServiceSpec(name: string, image: string): ServiceSpec {
  return {
    annotations: { name, labels: {} },
    task: { container: emptyContainerSpec(image), networks: [], forceUpdate: 0 },
    mode: { kind: 'replicated' },
  };
}

/** A placement that leaves everything open. */
export function emptyPlacement(): Placement {
  return { constraints: [], preferences: [], maxReplicasPerNode: 0, platforms: [], affinities: [] };
}

/** The network of which everything is left to the allocator but its name. */
export function emptyNetworkSpec(name: string): NetworkSpec {
  return { annotations: { name, labels: {} }, internal: false, attachable: false, driverOptions: {} };
}
