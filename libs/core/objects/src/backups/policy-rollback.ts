// A backup policy is stored with one of the services that mount its volume, but it belongs to the volume. A rollback
// therefore takes the services from the past and the policies from the present.
import type { ServiceSpec, StackBackupPolicy, VolumeBackupPolicy } from '@skep/contracts';
import { isWrittenByReplicas, pinningOf } from '../volumes/local-volumes.ts';
import { canHoldPolicy, toDefaultPolicy } from './backup-policy.ts';

/** A policy, and the service that it is stored with. */
export interface HeldPolicy {
  readonly holder: ServiceSpec;
  readonly policy: VolumeBackupPolicy;
}

/** The policy that some services give a mount's source. If they have several, the first with a schedule counts. */
export function policyAmong(specs: readonly ServiceSpec[], volume: string): HeldPolicy | undefined {
  const found = specs.flatMap((holder) =>
    (holder.backups?.items ?? []).filter((one) => one.volume === volume).map((policy) => ({ holder, policy })),
  );
  return found.find(({ policy }) => policy.schedule !== undefined) ?? found[0];
}

/**
 * The specs that a rollback restores, with the latest policy of each volume in place of the recorded one. `states` are
 * the services as they are and were, newest first. The first state in which a volume is mounted decides. The first
 * with data decides the stack's policy, which also covers the volumes that return.
 */
export function withLatestPolicies(
  restored: readonly ServiceSpec[],
  states: readonly (readonly ServiceSpec[])[],
  adapt: (held: HeldPolicy, heir: ServiceSpec) => VolumeBackupPolicy | undefined = ({ policy }) => policy,
): readonly ServiceSpec[] {
  const all = [...states, restored];
  const policiesOf = (spec: ServiceSpec): readonly VolumeBackupPolicy[] => spec.backups?.items ?? [];
  const heldBy = (spec: ServiceSpec): readonly VolumeBackupPolicy[] =>
    policiesOf(spec).filter((one) => canHoldPolicy(spec, one));
  const latest = all.find((specs) => specs.some((spec) => heldBy(spec).length + pinnedVolumesOf(spec).length > 0));
  const stack = latest?.flatMap(heldBy).find((one) => one.stack !== undefined)?.stack;
  const volumes = new Set([
    ...all
      .flat()
      .flatMap(policiesOf)
      .map(({ volume }) => volume),
    ...restored.flatMap(pinnedVolumesOf),
  ]);
  const inherited = new Map<ServiceSpec, readonly VolumeBackupPolicy[]>();
  for (const volume of volumes) {
    const mounts = (spec: ServiceSpec): boolean =>
      canHoldPolicy(spec, policyAmong([spec], volume)?.policy ?? { volume });
    const state = all.find((specs) => specs.some(mounts));
    const writer = state === latest ? undefined : restored.find((spec) => pinnedVolumesOf(spec).includes(volume));
    const held =
      policyAmong(state ?? [], volume) ??
      (stack && writer && { holder: writer, policy: toDefaultPolicy(volume, stack) });
    const heir = held && chooseHeir(restored, held);
    const adapted = heir && adapt(held, heir);
    const policy = adapted && withStackPolicy(adapted, stack);
    if (heir !== undefined && policy !== undefined) inherited.set(heir, [...(inherited.get(heir) ?? []), policy]);
  }
  return restored.map((spec) => withPolicies(spec, inherited.get(spec) ?? [], states[0] ?? []));
}

/** The policy with the commands or the recipe of another, or with none. Without a dump, backups pause the service. */
export function withCommandsOf(
  { database: _, ...policy }: VolumeBackupPolicy,
  other: VolumeBackupPolicy | undefined,
): VolumeBackupPolicy {
  const { verification, method } = policy;
  const { database, dumpCommand = [], restoreCommand = [] } = other ?? {};
  const checkCommand = other?.verification?.checkCommand ?? [];
  return {
    ...policy,
    method: method === 'dump' && database === undefined && dumpCommand.length === 0 ? 'pause' : method,
    ...(database !== undefined && { database }),
    dumpCommand,
    restoreCommand,
    ...(verification && { verification: { ...verification, checkCommand } }),
  };
}

export function withoutPolicies({ backups: _, ...spec }: ServiceSpec): ServiceSpec {
  return spec;
}

/** Keeps the order of the present policies, so that a service whose policies stay compares as equal. */
function withPolicies(
  spec: ServiceSpec,
  policies: readonly VolumeBackupPolicy[],
  present: readonly ServiceSpec[],
): ServiceSpec {
  if (policies.length === 0) return withoutPolicies(spec);
  const order = present.find(({ annotations }) => annotations.name === spec.annotations.name)?.backups?.items ?? [];
  const rankOf = ({ volume }: VolumeBackupPolicy): number => order.findIndex((one) => one.volume === volume);
  return { ...spec, backups: { items: policies.toSorted((a, b) => rankOf(a) - rankOf(b)) } };
}

/** The restored service that gets the policy: its holder, else the one that held it then, else the likeliest server. */
function chooseHeir(restored: readonly ServiceSpec[], { holder, policy }: HeldPolicy): ServiceSpec | undefined {
  const { volume } = policy;
  const users = restored.filter((spec) => canHoldPolicy(spec, policy));
  const writers = users.filter(({ task }) =>
    task.container.mounts.some((one) => one.source === volume && !one.readOnly),
  );
  return (
    users.find(({ annotations }) => annotations.name === holder.annotations.name) ??
    policyAmong(users, volume)?.holder ??
    writers.find(({ task }) => task.container.image === holder.task.container.image) ??
    writers.find(({ mode }) => mode.kind === holder.mode.kind) ??
    writers[0] ??
    users[0]
  );
}

/** Replaces the policy's `stack`. An otherwise empty policy is kept, or the one stored in the pin would apply. */
function withStackPolicy(
  { stack: _, ...policy }: VolumeBackupPolicy,
  stack: StackBackupPolicy | undefined,
): VolumeBackupPolicy {
  return { ...policy, ...(stack && { stack }) };
}

/** The sources of the named volumes that a deploy of the service pins. */
export function pinnedVolumesOf(spec: ServiceSpec): readonly string[] {
  return spec.task.container.mounts
    .filter(
      (mount) => mount.type === 'volume' && (pinningOf(spec, mount) === 'claims' || isWrittenByReplicas(spec, mount)),
    )
    .map(({ source }) => source);
}
