// Reads the top-level `x-backup`.
import type { StackBackupPolicy } from '@skep/contracts';
import type { MappingNode } from '../source/source-node.ts';
import { mapAt, mapChildren, nodeAt } from '../source/tree.ts';
import { present } from '../values/parsed.ts';
import type { StackBackupDocument } from './stack-document.ts';
import type { Report } from './stack-report.ts';
import { STACK_BACKUP_KEYS, VOLUME_BACKUP_KEYS } from './stack-schema.ts';
import { toPolicy } from './volume-backups.ts';

const KEY = 'x-backup';

/** The top level without the keys of a volume's policy, which are reported. */
export function withOnlyStackBackup(root: MappingNode, report: Report): MappingNode {
  const node = nodeAt(root, [KEY]);
  if (node?.kind !== 'mapping') return root;
  const misplaced = [...node.entries.keys()].filter(
    (key) => VOLUME_BACKUP_KEYS.includes(key) && !STACK_BACKUP_KEYS.includes(key),
  );
  for (const key of misplaced) {
    report.problem([KEY, key], 'it belongs on the volume. Move it to the x-backup of a volume or a bind mount.');
  }
  return mapAt(root, [KEY], () => mapChildren(node, (value, key) => (misplaced.includes(key) ? undefined : value)));
}

export function toStackPolicy(document: StackBackupDocument, report: Report): StackBackupPolicy {
  const { schedule, retention, verification } = toPolicy('', document, report);
  return { ...present('schedule', schedule), retention, ...present('verifySchedule', verification?.schedule) };
}
