import { summariseChanges } from '@skep/compose/changes';
import type { StackRevision } from '@skep/contracts';
import { authorOf, describeCommit, rollbackNoteOf } from '@skep/objects';
import type { Command } from 'commander';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { describeAge } from '../../output/formatting/age.ts';
import {
  checkListFormat,
  LIST_FORMATS,
  type ListFlags,
  printListing,
  truncate,
} from '../../output/formatting/format.ts';
import { printComposeFile } from './stack-config.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';

/** Without --format, each of these columns is shown only if some revision has a value in it. */
const OPTIONAL_COLUMNS = Object.entries({
  COMMIT: ({ origin }: StackRevision) => describeCommit(origin),
  MESSAGE: ({ origin }: StackRevision) => origin?.message ?? '',
  BACKUP: ({ backupId }: StackRevision) => backupId ?? '',
});
const ORIGIN_LENGTH_MAX = 40;
const CHANGE_LENGTH_MAX = 100;

const HELP = `
COMMIT is the project's Git commit, with "-dirty" if the working tree had changes.
BACKUP is the one that "stack deploy --backup" took before the revision's first change.
CHANGE names the services and the keys that differ from the revision before. It is "not known" if that one is no longer
kept. The newest 10 revisions are kept, and the newest one that succeeded. The history ends when the stack is removed.

Examples:
  swarmctl stack history shop
  swarmctl stack history --revision 3 shop`;

interface HistoryFlags extends ListFlags {
  readonly trunc: boolean;
  readonly revision?: string;
}

/** `swarmctl stack history` */
export function addStackHistory(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('history')
    .description('List the revisions of a stack, newest first')
    .argument('[stack]', STACK_ARGUMENT)
    .option('--revision <number>', 'Print the resolved Compose file of this revision instead')
    .option('-q, --quiet', 'Only show revision numbers')
    .option('--no-trunc', 'Do not truncate output')
    .option('--format <format>', LIST_FORMATS);
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string | undefined, flags: HistoryFlags) => {
    checkListFormat(flags);
    const number = parseRevisionNumber('revision', flags.revision);
    if (number !== undefined && (flags.format ?? flags.quiet) !== undefined) {
      throw new CliError('usage', '--revision prints a Compose file. Use it without --format and --quiet.');
    }
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async ({ stacks }) => {
      if (number !== undefined) {
        const { file } = await stacks.getRevisionFile({ stack, number }, READ);
        return printComposeFile(terminal, JSON.parse(file) as object);
      }
      const { revisions } = await stacks.listRevisions({ stack }, READ);
      if (revisions.length === 0) {
        throw new CliError('failed', `Stack "${stack}" has no history. It starts with a "swarmctl stack deploy".`);
      }
      const isTable = flags.quiet !== true && flags.format !== 'json';
      const changes = isTable ? await Promise.all(revisions.map((revision) => readChanges(stacks, revision))) : [];
      const columns = OPTIONAL_COLUMNS.filter(([, textOf]) => flags.format !== undefined || revisions.some(textOf));
      const header = ['REVISION', 'CREATED', 'USER', 'STATUS', ...columns.map(([name]) => name), 'CHANGE'];
      const cut = (text: string, lengthMax: number): string => (flags.trunc ? truncate(text, lengthMax) : text);
      const rows = revisions.map((revision, index) => {
        const change = describeChange(revision, changes[index]);
        return [
          String(revision.number),
          describeAge(revision.meta.createdAtMs, terminal.now()),
          authorOf(revision) || (revision.cause === 'rollback' ? '(automatic)' : '(unknown)'),
          [revision.state, rollbackNoteOf(revision, revisions) ?? []].flat().join(', '),
          ...columns.map(([, textOf]) => cut(textOf(revision), ORIGIN_LENGTH_MAX)),
          cut(change, CHANGE_LENGTH_MAX),
        ];
      });
      const ids = revisions.map((revision) => String(revision.number));
      printListing(terminal.out, flags, { header, rows, objects: revisions, ids });
    });
  });
}

export function parseRevisionNumber(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new CliError('usage', `Invalid value "${text}" for --${flag}. Expected the number of a revision, such as 3.`);
}

/** Undefined where the changes are not known, or are not shown. */
async function readChanges(stacks: Connection['stacks'], revision: StackRevision): Promise<string | undefined> {
  const { stack, number, state, restoredNumber, cause } = revision;
  if (state === 'applying' || (cause === 'found' && restoredNumber)) return undefined;
  const changes = await stacks
    .getRevisionChanges({ stack, number, asRollback: false }, READ)
    .catch((error: unknown) => {
      // A deploy has just pushed the revision out of the history.
      if (!failedWith(error, 'not-found')) throw error;
    });
  return changes?.known === true ? summariseChanges(stack, changes.services) : undefined;
}

function describeChange(revision: StackRevision, changes: string | undefined): string {
  const { cause, restoredNumber, restoredData, error, state } = revision;
  const data = restoredData?.backupId ? `of backup ${restoredData.backupId}` : 'that a restore had replaced';
  const unknown = state === 'applying' ? '' : 'not known';
  const parts = {
    deploy: [changes === '' ? 'no service changed' : (changes ?? unknown)],
    rollback: [`rollback to ${restoredNumber ?? ''}${restoredData ? ` with the data ${data}` : ''}`, changes],
    found: restoredNumber ? [`${restoredNumber} converged later`] : ['changed outside a deploy', changes],
  }[cause];
  return [...parts, error].filter(Boolean).join('; ');
}
