// A stack's backup is the snapshots that have its ID. It exists only while the repository has all of them.
import { compareText } from '@skep/base';
import type { StackBackup, VolumeSnapshot } from '@skep/contracts';
import { minuteOf } from '../volumes/volume-copies.ts';

/** The complete backups, oldest first like `snapshots`. Only the store knows `hasRevision`, which is false here. */
export function toStackBackups(snapshots: readonly VolumeSnapshot[]): readonly StackBackup[] {
  return [...Map.groupBy(snapshots, ({ partOf }) => partOf?.id).values()].flatMap((found) => {
    const parts = [...new Map(found.map((one) => [one.volume, one])).values()];
    const { partOf, stack, clusterId = '' } = parts[0] ?? {};
    if (partOf === undefined || stack === undefined || parts.length !== partOf.count) return [];
    const { id, revision, commit, beforeRelease } = partOf;
    const verdicts = parts.map(({ verified }) => verified);
    const verified = verdicts.includes(false) ? false : verdicts.every(Boolean) || undefined;
    return {
      ...{ id, stack, clusterId, revision, commit, hasRevision: false },
      takenAtMs: Math.min(...parts.map(({ takenAtMs }) => takenAtMs)),
      parts: parts.sort((a, b) => compareText(a.volume, b.volume)),
      ...(beforeRelease !== undefined && { beforeRelease }),
      ...(verified !== undefined && { verified }),
    };
  });
}

/**
 * The backup that `reference` names by the start of its ID. By default, a cluster prefers its own latest, because
 * another that shares the repository may have a stack of the same name.
 */
export function chooseStackBackup(
  all: readonly StackBackup[],
  { stack, reference, clusterId }: Readonly<Record<'stack' | 'reference' | 'clusterId', string>>,
): StackBackup | { readonly problem: string } {
  const backups = all.filter((one) => one.stack === stack);
  const list = `Run "swarmctl stack backups ${stack}" to list them.`;
  if (reference !== '' && reference !== 'latest') {
    const [first, second] = backups.filter(({ id }) => id.startsWith(reference));
    if (first !== undefined && second === undefined) return first;
    const amount = first === undefined ? 'no backup' : 'several backups';
    return { problem: `Stack "${stack}" has ${amount} whose ID starts with "${reference}". ${list}` };
  }
  const latest = new Map(backups.map((one) => [one.clusterId, one]));
  const chosen = latest.get(clusterId) ?? (latest.size === 1 ? backups.at(-1) : undefined);
  if (chosen !== undefined) return chosen;
  if (latest.size === 0) {
    const remedy = 'Run "swarmctl stack backups" and "swarmctl volume backups" to list all. An ID goes after --backup.';
    return { problem: `There is no backup of stack "${stack}". ${remedy}` };
  }
  const named = [...latest.values()].map((one) => `${one.id} of cluster ${one.clusterId} (${minuteOf(one.takenAtMs)})`);
  return {
    problem:
      `${latest.size} other clusters have backups of a stack "${stack}". Their latest are ${named.join(', ')}. ` +
      'Choose one with --backup ID.',
  };
}
