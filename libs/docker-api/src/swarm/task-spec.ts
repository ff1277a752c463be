import type {
  NetworkAttachmentConfig,
  Placement,
  PortConfig,
  ResourceRequirements,
  Resources,
  TaskSpec,
} from '@skep/contracts';
import { parseSpreadDescriptor, resolvePort, resolveRestartPolicy } from '@skep/objects';
import { CONTAINER_SPEC, formatContainerSpec } from './container-spec.ts';
import {
  count,
  counter,
  type Decoder,
  defined,
  duration,
  ignored,
  int64,
  integer,
  list,
  mapped,
  nanoseconds,
  omitBlank,
  omitEmpty,
  optional,
  refused,
  since,
  struct,
  text,
  textMap,
  texts,
  uint64,
  word,
} from './go-json.ts';
import { findPredefinedNetwork, type NetworkIndex, predefinedNetworkId } from './network.ts';

const GENERIC_RESOURCE = mapped(
  struct({
    DiscreteResourceSpec: struct({ Kind: text, Value: uint64 }),
    NamedResourceSpec: refused('reserve a count, and the scheduler selects the names'),
  }),
  ({ DiscreteResourceSpec: { Kind, Value } }) => ({ kind: Kind, count: Value, values: [] }),
);

const AMOUNTS: Decoder<Resources | undefined> = mapped(
  struct({
    NanoCPUs: uint64,
    MemoryBytes: uint64,
    Pids: since(41, int64),
    GenericResources: since(32, list(GENERIC_RESOURCE)),
  }),
  ({ NanoCPUs, MemoryBytes, Pids, GenericResources }) =>
    omitBlank(
      defined({
        nanoCpus: NanoCPUs,
        memoryBytes: MemoryBytes,
        // Docker's -1 is Skep's 0: no limit.
        pids: Math.max(Pids, 0),
        generic: omitBlank({ items: GenericResources }),
      }),
    ),
);

const RESOURCES: Decoder<ResourceRequirements> = mapped(
  struct({
    Limits: AMOUNTS,
    Reservations: AMOUNTS,
    SwapBytes: since(52, optional(int64)),
    MemorySwappiness: since(52, optional(integer(-1, 100))),
  }),
  ({ Limits, Reservations, SwapBytes, MemorySwappiness }) =>
    defined({
      limits: Limits,
      reservations: Reservations,
      swapBytes: SwapBytes,
      swappiness: MemorySwappiness === -1 ? undefined : MemorySwappiness,
    }),
);

/** Swarm accepts any preference, and skips those that name no label. */
const PREFERENCE = mapped(struct({ Spread: struct({ SpreadDescriptor: text }) }), ({ Spread }, path, reading) => {
  const { SpreadDescriptor: spreadDescriptor } = Spread;
  if (parseSpreadDescriptor(spreadDescriptor) !== undefined) return [{ spreadDescriptor }];
  reading.warn(`${path} was ignored: tasks can be spread only over node.labels.NAME or engine.labels.NAME.`);
  return [];
});

const PLACEMENT: Decoder<Placement> = mapped(
  struct({
    Constraints: texts,
    Preferences: since(28, list(PREFERENCE)),
    MaxReplicas: since(40, count),
    Platforms: since(30, list(struct({ Architecture: text, OS: text }))),
  }),
  ({ Constraints, Preferences, MaxReplicas, Platforms }) => ({
    constraints: Constraints,
    preferences: Preferences.flat(),
    maxReplicasPerNode: MaxReplicas,
    platforms: Platforms.map(({ Architecture, OS }) => ({ os: OS, architecture: Architecture })),
    affinities: [],
  }),
);

export const NETWORK_ATTACHMENTS: Decoder<NetworkAttachmentConfig[]> = list(
  mapped(
    struct({ Target: text, Aliases: texts, DriverOpts: ignored('attachments to cluster networks have no options') }),
    ({ Target, Aliases }) => {
      const predefined = findPredefinedNetwork(Target);
      // "docker stack deploy" adds aliases everywhere, and the engine's own networks have no DNS for them.
      return predefined === undefined ? { target: Target, aliases: Aliases } : { target: predefined, aliases: [] };
    },
  ),
);

/** The result always has `resources`, so that a merge can keep the parts of it that only Skep has. */
export const TASK_SPEC: Decoder<TaskSpec> = mapped(
  struct({
    Runtime: word('container'),
    PluginSpec: refused('tasks are containers'),
    NetworkAttachmentSpec: refused('tasks are containers'),
    ContainerSpec: CONTAINER_SPEC,
    Resources: RESOURCES,
    RestartPolicy: struct({
      Condition: word('none', 'on-failure', 'any'),
      Delay: optional(duration),
      MaxAttempts: count,
      Window: duration,
    }),
    Placement: PLACEMENT,
    Networks: NETWORK_ATTACHMENTS,
    LogDriver: struct({ Name: text, Options: textMap }),
    ForceUpdate: since(25, counter),
  }),
  ({ RestartPolicy: restart, LogDriver: log, ...task }) =>
    defined({
      container: task.ContainerSpec,
      resources: task.Resources,
      restart: defined({
        condition: restart.Condition,
        delayMs: restart.Delay,
        maxAttempts: restart.MaxAttempts,
        windowMs: restart.Window,
      }),
      placement: task.Placement,
      networks: task.Networks,
      logDriver: omitBlank({ name: log.Name, options: log.Options }),
      forceUpdate: task.ForceUpdate,
    }),
);

export function formatTaskSpec(task: TaskSpec, networks: NetworkIndex): object {
  const { resources, placement, logDriver } = task;
  const restart = resolveRestartPolicy(task);
  return {
    ContainerSpec: formatContainerSpec(task.container),
    Resources: {
      Limits: resources?.limits && formatResources(resources.limits),
      Reservations: resources?.reservations && formatResources(resources.reservations),
      SwapBytes: resources?.swapBytes,
      MemorySwappiness: resources?.swappiness,
    },
    RestartPolicy: {
      Condition: restart.condition,
      Delay: nanoseconds(restart.delayMs),
      MaxAttempts: restart.maxAttempts,
      Window: omitEmpty(nanoseconds(restart.windowMs)),
    },
    Placement: {
      Constraints: omitEmpty(placement?.constraints),
      Preferences: omitEmpty(
        placement?.preferences.map(({ spreadDescriptor }) => ({ Spread: { SpreadDescriptor: spreadDescriptor } })),
      ),
      MaxReplicas: omitEmpty(placement?.maxReplicasPerNode),
      Platforms: omitEmpty(
        placement?.platforms.map(({ os, architecture }) => ({ Architecture: omitEmpty(architecture), OS: os })),
      ),
    },
    Networks: formatAttachments(task.networks, networks),
    LogDriver: logDriver && { Name: omitEmpty(logDriver.name), Options: omitEmpty(logDriver.options) },
    ForceUpdate: task.forceUpdate,
    Runtime: 'container',
  };
}

/** Also for a node's capacity, and the resources assigned to a task. */
export function formatResources({ nanoCpus, memoryBytes, pids, generic }: Resources): object {
  return {
    NanoCPUs: omitEmpty(nanoCpus),
    MemoryBytes: omitEmpty(memoryBytes),
    Pids: omitEmpty(pids),
    GenericResources: formatGenericResources(generic),
  };
}

export function formatGenericResources(generic: Resources['generic']): readonly object[] | undefined {
  return omitEmpty(
    generic?.items.flatMap(({ kind, count, values }): object[] =>
      values.length === 0
        ? [{ DiscreteResourceSpec: { Kind: kind, Value: count } }]
        : values.map((value) => ({ NamedResourceSpec: { Kind: kind, Value: value } })),
    ),
  );
}

/** A service that named no network is stored with the default one, and is shown as it was written. */
function namesNoNetwork(attachments: readonly NetworkAttachmentConfig[], { defaultId }: NetworkIndex): boolean {
  return attachments.every(({ target, aliases }) => target === defaultId && aliases.length === 0);
}

/**
 * Whether Swarm would give a service and its tasks addresses, each of which Prometheus takes for a target. For a
 * service that names no network, the default network stands in for Swarm's ingress network.
 */
export function showsAddresses(task: TaskSpec, ports: readonly PortConfig[], networks: NetworkIndex): boolean {
  return !namesNoNetwork(task.networks, networks) || ports.some((port) => resolvePort(port).publishMode === 'ingress');
}

function formatAttachments(attachments: readonly NetworkAttachmentConfig[], networks: NetworkIndex): unknown {
  if (namesNoNetwork(attachments, networks)) return undefined;
  return attachments.map(({ target, aliases }) => {
    const predefined = findPredefinedNetwork(target);
    return { Target: predefined === undefined ? target : predefinedNetworkId(predefined), Aliases: omitEmpty(aliases) };
  });
}
