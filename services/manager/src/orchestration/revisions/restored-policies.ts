import { rootAccessOf } from '@skep/access';
import type { Service, ServiceSpec, StackRevision, VolumeBackupPolicy } from '@skep/contracts';
import {
  asksForApiSocket,
  deepEqual,
  EMPTY_META,
  type HeldPolicy,
  policyAmong,
  withCommandsOf,
  withLatestPolicies,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { orphanedPolicyOf, whyForeignPolicy } from '../../volumes/backups/policies/volume-policies.ts';
import { contentOf, type RecordedService, servicesOfStack } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';

/** A revision's services with the backup policies that their volumes have now. */
export function withPresentPolicies(view: StoreView, target: StackRevision): readonly RecordedService[] {
  const recorded = contentOf(target)?.services ?? [];
  const specsOf = (services: readonly RecordedService[] = []): readonly ServiceSpec[] =>
    services.map(({ spec }) => spec);
  if (!recorded.some(({ spec }) => spec.task.container.mounts.length > 0)) return recorded;
  const revisions = revisionsOf(view, target.stack);
  const present = servicesOfStack(view, target.stack).toSorted(
    (a, b) => Number(a.retiring === true) - Number(b.retiring === true),
  );
  const later = revisions
    .filter(({ number }) => number > target.number)
    .map((revision) => specsOf(contentOf(revision)?.services));
  // A rollback that was interrupted may have removed a policy's service, and not yet written its heir.
  const isUnderWay = revisions[0]?.cause === 'rollback' && revisions[0].state === 'applying';
  const now = [...specsOf(present), ...(isUnderWay ? (later[1] ?? []) : [])];
  const states = [[...now, ...formerHolders(view, target.stack, specsOf(recorded))], ...later];
  const specs = withLatestPolicies(specsOf(recorded), states, (held, heir) => inherit(view, held, heir));
  return recorded.map((one, index) => ({ ...one, spec: specs[index] ?? one.spec }));
}

/** Placeholder specs that give a stored policy back to the restored service that declared it, with its commands. */
function formerHolders(view: StoreView, stack: string, recorded: readonly ServiceSpec[]): readonly ServiceSpec[] {
  return view.list('pin').flatMap(({ id }) => {
    const stored = orphanedPolicyOf(view, id);
    const held = stored?.stack === stack ? policyAmong(recorded, stored.policy.volume) : undefined;
    if (stored === undefined || held === undefined) return [];
    // The placeholder has no mounts, so it decides nothing about volumes that no present service has.
    const { task } = held.holder;
    const backups = { items: [withCommandsOf(stored.policy, held.policy)] };
    return { ...held.holder, task: { ...task, container: { ...task.container, mounts: [] } }, backups };
  });
}

/** A service for a spec that may not be stored yet. */
export function asService(view: StoreView, spec: ServiceSpec): Service {
  const { name } = spec.annotations;
  const blank = { id: name, meta: EMPTY_META, specVersion: 1, endpoint: { ports: [], virtualIps: [] } };
  return { ...(view.byName('service', name) ?? blank), spec };
}

function inherit(view: StoreView, { holder, policy }: HeldPolicy, heir: ServiceSpec): VolumeBackupPolicy | undefined {
  const stored = view.byName('service', heir.annotations.name)?.spec.backups?.items ?? [];
  const isStored = stored.some((one) => deepEqual(one, policy));
  if (!isStored && whyForeignPolicy(view, asService(view, heir), policy.volume) !== undefined) return undefined;
  if (!needsAdmin(heir) || needsAdmin(holder)) return policy;
  // An operator may have written these commands, and must not get them run with an admin's privileges.
  return withCommandsOf(policy, policyAmong([heir], policy.volume)?.policy);
}

function needsAdmin({ task }: ServiceSpec): boolean {
  return rootAccessOf(task).length > 0 || asksForApiSocket(task.container);
}
