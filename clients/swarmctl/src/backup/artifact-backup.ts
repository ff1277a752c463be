import { nameSome } from '@skep/base';
import { RpcError } from '@skep/ports';
import { printLine, type Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';

/** The same as the leader's time limit for this call. */
const DEADLINE_MS = 2 * 3_600_000;
const SUBJECTS_NAMED_MAX = 5;

export const FILE_LACKS_ARTIFACTS = 'The file has no images and no project files';

/** Saves images and project files to the repository. The backup file is valid without them, so failures only warn. */
export async function backUpArtifacts({ backups }: Connection, { err }: Terminal): Promise<void> {
  const saved = new Set<string>();
  const unsaved = new Map<string, string>();
  try {
    for await (const { subject, error } of backups.backUpArtifacts({}, { signal: AbortSignal.timeout(DEADLINE_MS) })) {
      if (error === '') saved.add(subject);
      else unsaved.set(subject, error);
    }
    const complete = [...saved].filter((subject) => !unsaved.has(subject));
    if (complete.length > 0)
      printLine(err, `${FILE_LACKS_ARTIFACTS}. The backup repository has ${nameSome(complete, SUBJECTS_NAMED_MAX)}.`);
    for (const [subject, error] of unsaved) {
      printLine(err, `warning: Neither the file nor the backup repository has ${subject}. ${error}`);
    }
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    printLine(err, `warning: ${FILE_LACKS_ARTIFACTS}, and they could not be backed up. ${error.message}`);
  }
}
