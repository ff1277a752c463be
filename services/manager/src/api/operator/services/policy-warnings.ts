// What a change of services takes away from their volumes' backup policies.
import type { Service, VolumeBackupPolicy } from '@skep/contracts';
import { policyAmong, RETENTION_PERIODS, stackOfSpec, stackPolicyOf, verifyScheduleOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { sourceOf } from '../../../volumes/backups/policies/stored-policies.ts';
import {
  orphanedPolicyOf,
  policyOf,
  volumeNamesOf,
  whyForeignPolicy,
} from '../../../volumes/backups/policies/volume-policies.ts';

/** Warns of what a change takes from the policies that a service declared. `resulting` are all services after it. */
export function policyWarnings(
  view: StoreView,
  before: Service,
  resulting: readonly Service[],
  isFromFile: boolean,
): readonly string[] {
  const policies = before.spec.backups?.items ?? [];
  if (policies.length === 0) return [];
  const fellows = resulting.filter((one) => stackOfSpec(one.spec) === stackOfSpec(before.spec));
  const specs = fellows.map(({ spec }) => spec);
  const inherited = volumeNamesOf(view, before).flatMap((name) => {
    const users = fellows.filter((one) => sourceOf(one, name) !== undefined);
    const isInherited = !isFromFile && users.length > 0 && users.every(({ id }) => id !== before.id);
    return isInherited ? (view.get('pin', name)?.backupPolicy?.policy ?? []) : [];
  });
  const successorOf = ({ volume }: VolumeBackupPolicy): VolumeBackupPolicy | undefined =>
    policyAmong(specs, volume)?.policy ?? inherited.find((one) => one.volume === volume);
  const losses = policies
    .filter(({ volume }) => whyForeignPolicy(view, before, volume) === undefined)
    .flatMap((policy) => lossesOf(policy, successorOf(policy)));
  return [...new Set(losses)];
}

/** Warns of what a change takes from policies that no service declares, and only the volumes' pins store. */
export function storedPolicyWarnings(before: StoreView, after: StoreView, service: Service): readonly string[] {
  return volumeNamesOf(before, service).flatMap((name) => {
    const stored = orphanedPolicyOf(before, name);
    if (stored === undefined || stored.stack !== stackOfSpec(service.spec)) return [];
    return lossesOf(stored.policy, policyOf(after, name)?.policy);
  });
}

function lossesOf(before: VolumeBackupPolicy, after: VolumeBackupPolicy | undefined): readonly string[] {
  const subject = `Volume "${before.volume}"`;
  const [had, has] = [stackPolicyOf(before), stackPolicyOf(after)];
  const losses: string[] = [];
  if (before.schedule !== undefined && after?.schedule === undefined) {
    const effect = has?.schedule ? "It is saved on the stack's schedule." : 'Retention now runs after every backup.';
    losses.push(`${subject} loses its backup schedule "${before.schedule.cron}". ${effect}`);
  }
  if (had?.schedule !== undefined && has?.schedule === undefined) {
    losses.push(`${subject} loses the stack's backup schedule "${had.schedule.cron}".`);
  }
  const verified = verifyScheduleOf(before);
  if (verified !== undefined && verifyScheduleOf(after) === undefined) {
    losses.push(`${subject} loses its verification schedule "${verified.cron}".`);
  }
  return [...losses, ...shorteningOf(subject, before, after), ...shorteningOf('The stack', had, has)];
}

type Retaining = Pick<VolumeBackupPolicy, 'retention'> | undefined;

function shorteningOf(subject: string, before: Retaining, after: Retaining): readonly string[] {
  const shorter = RETENTION_PERIODS.flatMap((period) => {
    const [from, to] = [before?.retention[period] ?? 0, after?.retention[period] ?? Infinity];
    return to < from ? `${period} from ${from} to ${to}` : [];
  });
  if (shorter.length === 0) return [];
  return [`${subject} gets a shorter retention (${shorter.join(', ')}), so its next backup may delete older ones.`];
}
