import type { Service, ServiceSpec, VolumeBackupPolicy } from '@skep/contracts';
import {
  deepEqual,
  differenceOf,
  formerVersions,
  type HeldPolicy,
  isLocalVolume,
  isOneOff,
  policyAmong,
  STACK_LABEL,
  withCommandsOf,
  withLatestPolicies,
} from '@skep/objects';

interface Handover {
  readonly rolledBack: Service;
  /** The other services that must be written with it. */
  readonly heirs: readonly { readonly before: Service; readonly after: Service }[];
}

/**
 * Adjusts backup policies when a rollback changes which volumes a service mounts. The policy of a volume that it stops
 * mounting passes to another service of the stack that mounts it. A volume that it mounts again keeps its current
 * policy, not the one in the old spec.
 */
export function computePolicyHandover(services: readonly Service[], before: Service, after: Service): Handover {
  const stack = before.spec.annotations.labels[STACK_LABEL];
  const volumesOf = ({ spec }: Service): readonly string[] =>
    spec.task.container.mounts.filter(isLocalVolume).map(({ source }) => source);
  const [had, has] = [new Set(volumesOf(before)), new Set(volumesOf(after))];
  const changed = new Set([...had, ...has].filter((volume) => had.has(volume) !== has.has(volume)));
  if (stack === undefined || changed.size === 0) return { rolledBack: after, heirs: [] };
  const fellows = services
    .filter(({ id, spec }) => id !== before.id && spec.annotations.labels[STACK_LABEL] === stack)
    .filter((other) => !isOneOff(other) && volumesOf(other).some((volume) => changed.has(volume)));
  const specs = fellows.map(({ spec }) => spec);
  // Commands are written for one service, and another may have other programs and privileges.
  const adapt = ({ holder, policy }: HeldPolicy, heir: ServiceSpec): VolumeBackupPolicy => {
    const fellow = fellows.find(({ spec }) => spec === heir);
    if (holder.annotations.name === heir.annotations.name) return policy;
    const versions = fellow === undefined ? [] : formerVersions(fellow).map(({ spec }) => spec);
    return withCommandsOf(policy, policyAmong(versions, policy.volume)?.policy);
  };
  const [own = after.spec, ...others] = withLatestPolicies([after.spec, ...specs], [[before.spec, ...specs]], adapt);
  const heirs = fellows
    .map((fellow, index) => ({ before: fellow, after: amended(fellow, others[index] ?? fellow.spec) }))
    .filter((heir) => heir.before !== heir.after);
  return { rolledBack: amended(after, own), heirs };
}

/** Changes the spec without making a version, which a release would take for somebody else's change. */
function amended(service: Service, spec: ServiceSpec): Service {
  if (deepEqual(spec, service.spec)) return service;
  const { history } = service;
  const [previous] = formerVersions(service);
  if (history === undefined || previous === undefined) return { ...service, spec };
  const former = history.former.map((one, index) =>
    index === 0 ? { ...one, changes: differenceOf(spec, previous.spec) } : one,
  );
  return { ...service, spec, history: { ...history, former } };
}
