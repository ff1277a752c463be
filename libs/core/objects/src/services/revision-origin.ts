import type { RevisionOrigin, StackRevision } from '@skep/contracts';

/** With these lengths, an origin fits in a line of a notification. */
export const REVISION_MESSAGE_LENGTH_MAX = 200;
const SUBJECT_LENGTH_MAX = 100;
const LOGIN_LENGTH_MAX = 64;
const SHORT_COMMIT_LENGTH = 7;
/** SHA-1 or SHA-256. */
const COMMIT_ID = /^([\da-f]{40}|[\da-f]{64})$/;
/** White space, control characters, and the marks that reorder text. */
const SEPARATORS = /[\s\p{Cc}\p{Bidi_Control}]+/gu;

/** An origin whose texts are short, plain lines. Undefined if it says nothing. */
export function normaliseOrigin(
  given: {
    readonly [K in keyof RevisionOrigin]?: RevisionOrigin[K] | undefined;
  },
): RevisionOrigin | undefined {
  const commit = given.commit && COMMIT_ID.test(given.commit.id) ? given.commit : undefined;
  const message = toLine(given.message ?? '', REVISION_MESSAGE_LENGTH_MAX);
  const login = toLine(given.login ?? '', LOGIN_LENGTH_MAX);
  if (!commit && !message && !login) return undefined;
  return {
    ...(commit && { commit: { ...commit, subject: toLine(commit.subject, SUBJECT_LENGTH_MAX) } }),
    ...(message && { message }),
    ...(login && { login }),
  };
}

/** Such as `3f2a9c4-dirty Add due dates`. Empty without a commit. */
export function describeCommit({ commit }: RevisionOrigin = {}): string {
  if (commit === undefined) return '';
  return `${commit.id.slice(0, SHORT_COMMIT_LENGTH)}${commit.dirty ? '-dirty' : ''} ${commit.subject}`.trimEnd();
}

/** The commit and the message. Empty without either. */
export function describeOrigin(origin: RevisionOrigin = {}): string {
  const parts = [origin.commit && `commit ${describeCommit(origin)}`, origin.message && `"${origin.message}"`];
  return parts.filter(Boolean).join(', ');
}

/** Such as `ci` or `local (deploy)`. Empty if no user made the revision. */
export function authorOf({ user, origin }: StackRevision): string {
  return origin?.login === undefined ? user : `${user} (${origin.login})`;
}

/** The revision that a rollback restores, with its commit. */
export function describeTarget({ restoredNumber, origin }: StackRevision): string {
  return `revision ${restoredNumber ?? ''}${origin?.commit ? ` (${describeCommit(origin)})` : ''}`;
}

/** Says how to roll back with the backup's data. `target` is the end of the suggested command line. */
export function adviseOnData(backupId: string, target: string): string {
  const command = `swarmctl stack rollback --with-data ${target}`;
  return `Backup ${backupId} has the data from before the release. To go back with it, run "${command}".`;
}

export const DATA_NOTE = 'Data in volumes is not rolled back, and migrations are neither undone nor run again.';

function toLine(text: string, lengthMax: number): string {
  const line = text.replace(SEPARATORS, ' ').trim();
  return (line.length > lengthMax ? `${line.slice(0, lengthMax - 1)}…` : line).toWellFormed();
}
