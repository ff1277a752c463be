import type { Service, ServiceSpec, UpdateStatus } from '@skep/contracts';
import { formerVersions } from '@skep/objects';
import { describeAge } from '../formatting/age.ts';
import { truncate } from '../formatting/format.ts';
import { describeSpecChanges } from '../services/spec-changes.ts';

export const HISTORY_HEADER = ['VERSION', 'SINCE', 'UPDATE', 'CHANGED'] as const;

/** More of a change fits no line. */
const CHANGES_LENGTH_MAX = 100;

/** A version of a service, with what it changed. */
export interface ListedVersion {
  readonly version: number;
  readonly isPresent: boolean;
  readonly sinceAtMs: number;
  readonly rolledBackTo?: number;
  /** How far it was brought to the tasks. */
  readonly updateStatus?: UpdateStatus;
  /** Against the version before; empty for the oldest that is known. */
  readonly changes: string;
  readonly spec: ServiceSpec;
}

/** All retained versions, the current one first. */
export function listVersions(service: Service): readonly ListedVersion[] {
  const { history, updateStatus, spec, meta } = service;
  const former = formerVersions(service);
  const present = {
    version: history?.version ?? 1,
    sinceAtMs: history?.sinceAtMs ?? meta.createdAtMs,
    spec,
    ...(history?.rolledBackTo === undefined ? {} : { rolledBackTo: history.rolledBackTo }),
    ...(updateStatus === undefined ? {} : { updateStatus }),
  };
  return [present, ...former].map((version, index) => {
    const before = former[index];
    const changes = before === undefined ? '' : describeSpecChanges(before.spec, version.spec);
    return { ...version, isPresent: index === 0, changes };
  });
}

export function historyRows(
  versions: readonly ListedVersion[],
  options: { readonly nowMs: number; readonly noTrunc: boolean },
): readonly (readonly string[])[] {
  return versions.map((version) => {
    const changed = describeChange(version);
    return [
      `${version.version}${version.isPresent ? ' *' : ''}`,
      describeAge(version.sinceAtMs, options.nowMs),
      describeUpdate(version),
      options.noTrunc ? changed : truncate(changed, CHANGES_LENGTH_MAX),
    ];
  });
}

/** A former version keeps the state that its update had when it was replaced. */
function describeUpdate({ isPresent, updateStatus }: ListedVersion): string {
  const state = updateStatus?.state ?? '';
  return !isPresent && (state === 'updating' || state === 'rollback-started') ? 'unfinished' : state;
}

function describeChange({ version, rolledBackTo, changes }: ListedVersion): string {
  if (rolledBackTo !== undefined) return `rolled back to ${rolledBackTo}: ${changes}`;
  if (changes !== '') return changes;
  return version === 1 ? 'created' : 'the previous version is no longer retained';
}
