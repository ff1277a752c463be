import type { NetworkAttachmentConfig, Placement, ResourceRequirements, Resources, TaskSpec } from '@skep/contracts';
import { resolveRestartPolicy } from '@skep/objects';
import { CONTAINER_SPEC, formatContainerSpec } from './container-spec.ts';
import {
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
  uint32,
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

/** The two swap fields came with API 1.52. They are accepted, but not shown: older clients would drop them. */
const RESOURCES: Decoder<ResourceRequirements> = mapped(
  struct({
    Limits: AMOUNTS,
    Reservations: AMOUNTS,
    SwapBytes: optional(int64),
    MemorySwappiness: optional(integer(-1, 100)),
  }),
  ({ Limits, Reservations, SwapBytes, MemorySwappiness }) =>
    defined({
      limits: Limits,
      reservations: Reservations,
      swapBytes: SwapBytes,
      swappiness: MemorySwappiness === -1 ? undefined : MemorySwappiness,
    }),
);

const PLACEMENT: Decoder<Placement> = mapped(
  struct({
    Constraints: texts,
    Preferences: since(28, list(struct({ Spread: struct({ SpreadDescriptor: text }) }))),
    MaxReplicas: since(40, uint32),
    Platforms: since(30, list(struct({ Architecture: text, OS: text }))),
  }),
  ({ Constraints, Preferences, MaxReplicas, Platforms }) => ({
    constraints: Constraints,
    preferences: Preferences.map(({ Spread }) => ({ spreadDescriptor: Spread.SpreadDescriptor })),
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
      MaxAttempts: uint32,
      Window: duration,
    }),
    Placement: PLACEMENT,
    Networks: NETWORK_ATTACHMENTS,
    LogDriver: struct({ Name: text, Options: textMap }),
    ForceUpdate: since(25, uint64),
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
function formatAttachments(attachments: readonly NetworkAttachmentConfig[], { defaultId }: NetworkIndex): unknown {
  if (attachments.every(({ target, aliases }) => target === defaultId && aliases.length === 0)) return undefined;
  return attachments.map(({ target, aliases }) => {
    const predefined = findPredefinedNetwork(target);
    return { Target: predefined === undefined ? target : predefinedNetworkId(predefined), Aliases: omitEmpty(aliases) };
  });
}
