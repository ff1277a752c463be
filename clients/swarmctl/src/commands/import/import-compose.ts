import { messageOf } from '@skep/base';
import { IMPORTED_FROM_LABEL, isAnonymousName, isProxyPort } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { confirm } from '../../cli/confirm.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices } from '../../client/listing.ts';
import {
  areRemoved,
  describeMissingWrites,
  findUndoObstacles,
  goBack,
  hasNewerVolumes,
} from '../../import/compose/go-back.ts';
import { findProject } from '../../import/compose/project.ts';
import { RecordStore } from '../../import/compose/record.ts';
import { type ImportContext, type Survey, survey } from '../../import/compose/survey.ts';
import { startStack, untieStack } from '../../import/compose/take-over.ts';
import { asCliError } from '../../import/engines.ts';
import { refuse, section } from '../../import/plan-text.ts';
import { addImageFlags } from '../../registry/image-flags.ts';
import { NotConverged } from '../../wait/not-converged.ts';
import { readProgressFlags } from '../../wait/wait.ts';
import { addComposeFlags, addSendFlag, type ComposeFlags, readStack, type StackInput } from '../stack/stack-input.ts';
import { findProjectName } from '../stack/stack-project.ts';
import type { RequestFlags } from '../stack/stack-request.ts';
import { printUrls } from '../stack/stack-urls.ts';

const HELP = `
Run it in your copy of the project, with the files and profiles that the server uses. The server must be a node.
The stack starts with the running images. Volumes stay in place, and writable folders are copied into volumes.
With --accept-differences, variables, settings and read-only files come from your copy, and data stays the server's.
If the stack does not come up, the old containers run again. Run the command again to continue after an interruption.

Examples:
  swarmctl import compose --plan
  swarmctl import compose -c compose.yml -c production.yml shop
  swarmctl import compose --undo --with-data`;

const INCOMPLETE =
  'The import is incomplete. Run the command again to continue, or with --undo --with-data to go back.';

interface ImportFlags extends ComposeFlags, RequestFlags {
  readonly plan?: boolean;
  readonly undo?: boolean;
  readonly withData?: boolean;
  readonly acceptDifferences?: boolean;
  readonly message?: string;
  readonly yes?: boolean;
  readonly timeout: string;
}

/** `swarmctl import compose` */
export function addImportCompose(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('compose')
    .description('Turn a project that runs under Docker Compose on a node into a stack, with its data')
    .argument('[project]', "The project's name, which the stack gets; by default that of the current directory");
  addSendFlag(addComposeFlags(command))
    .option('--plan', 'Show what would be done, and change nothing (dry run)')
    .option('--accept-differences', 'Go on although the running project differs from your copy')
    .option('--undo', 'Remove the stack, and start the old containers again')
    .option('--with-data', "With --undo: copy the stack's changes into the old folders")
    .option('--build', 'Build the images of services that the server does not have')
    .option('-m, --message <text>', 'Note to record with the revision, beside the Git commit')
    .option('-q, --quiet', 'Suppress progress output')
    .option('--timeout <duration>', 'Go back after this long without progress; 0 to wait forever', '2m')
    .option('-y, --yes', 'Do not prompt for confirmation');
  addImageFlags(command);
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string | undefined, flags: ImportFlags) => {
    if (flags.withData === true && flags.undo !== true)
      throw new CliError('usage', '--with-data only applies to --undo. An import always brings the data.');
    const waiting = readProgressFlags(flags);
    // An undo needs only the name, and must work with a file that has become invalid.
    const known = flags.undo && (given ?? (flags.composeFile ? undefined : await findProjectName(terminal)));
    const input = known ? undefined : await readStack(given, flags, terminal, flags.plan ? 'plan' : 'deploy');
    const name = known || (input as StackInput).stack;
    await withConnection(addressFor(command, terminal), async (connection) => {
      const report = (line: string): void => printLine(terminal.out, escapeLine(line));
      const records = new RecordStore(connection, name);
      const record = await records.read();
      if (flags.undo && record === undefined) return report(`${name} was not imported. There is nothing to undo.`);
      if (!flags.undo && (await isImported(connection, records, name)))
        return report(`${name} is already imported. Change it with "swarmctl stack deploy", or go back with --undo.`);
      const project = await findProject(connection, name, record);
      const context = { connection, terminal, project, records, waiting, report };
      await (flags.undo ? undo(context, flags) : takeOver(context, input as StackInput, flags));
    }).catch((error: unknown) => Promise.reject(asCliError(error)));
  });
}

/** Throws CliError if the stack is in a state that an import cannot start from. */
async function isImported({ control }: Connection, { record }: RecordStore, stack: string): Promise<boolean> {
  const services = await listServices(control, { stack });
  if (record?.phase === 'returning' || record?.phase === 'returned')
    refuse([`${stack} is on its way back to Compose. Run the command with --undo to finish that.`]);
  if (record === undefined && services.length > 0)
    refuse([`A stack ${stack} exists already. If it is not needed, remove it with "swarmctl stack rm ${stack}".`]);
  // Any deploy removes the label, also one by a user who did not repeat an interrupted import.
  const isDeployed = services.every(({ service }) => !(IMPORTED_FROM_LABEL in service.spec.annotations.labels));
  return record?.phase === 'done' || (services.length > 0 && isDeployed);
}

async function takeOver(context: ImportContext, input: StackInput, flags: ImportFlags): Promise<void> {
  const { connection, terminal, project, records, waiting, report } = context;
  const found = await survey(context, input, { ...flags, isPlan: flags.plan === true });
  [...found.lines, ...section('Differences', found.differences)].forEach(report);
  const differs =
    `These differences stop the import. Remove them, or pass --accept-differences. Where the two copies differ, ` +
    `${project.folder} on ${project.engine.name} usually has the true .env and secrets.`;
  const obstacles = [
    ...found.obstacles,
    ...(found.differences.length > 0 && !flags.acceptDifferences ? [differs] : []),
  ];
  if (records.record !== undefined && obstacles.length > 0) warn(terminal, INCOMPLETE);
  refuse(obstacles);
  if (flags.plan === true) return;
  await confirm(flags, terminal, `Stop these containers, and start the stack ${project.name}?`);
  let hasBegun = false as boolean;
  await startStack(context, found, () => (hasBegun = true)).catch(async (error: unknown) => {
    if (!hasBegun) throw error;
    // The stack is still starting, as after Ctrl-C.
    if (error instanceof NotConverged && error.verdict === 'progressing')
      throw new CliError(error.code, `${error.message}\n${INCOMPLETE}`, { cause: error });
    const { code, message } = asCliError(error);
    printLine(terminal.err, 'The import has failed. Going back to Compose.');
    const outcome = await goBack(context, true).then(
      () => `Compose runs ${project.name} again, with all of its data.`,
      (cause: unknown) => `Going back has failed too: ${messageOf(cause)}\n${INCOMPLETE}`,
    );
    throw new CliError(code, `${message}\n${outcome}`, { cause: error });
  });
  await untieStack(context, found, flags.message ?? 'End of the import').catch((error: unknown) => {
    warn(terminal, INCOMPLETE);
    throw error;
  });
  await records.advance({ phase: 'done' });
  describeResult(context, found).forEach(report);
  await printUrls(connection, project.name, waiting, terminal);
}

function describeResult({ project: { name, engine } }: ImportContext, { copies, request }: Survey): readonly string[] {
  const ports = request.desired.services.flatMap(({ spec }) => spec.endpoint?.ports ?? []);
  const web = [...new Set(ports.filter(isProxyPort).map(({ publishedPort }) => publishedPort))];
  return [
    `Skep runs ${name}. Deploy with "swarmctl stack deploy ${name}" from now on, or go back with --undo.`,
    copies.length > 0 &&
      `These stay on ${engine.name} and no longer change, so a backup of them goes stale: ` +
        `${copies.map(({ source }) => source).join(', ')}.`,
    web.length > 0 &&
      `${name} keeps port ${web.join(' and ')}. To have Skep's proxy serve HTTPS instead, replace these ports with ` +
        '"x-routes" in the file, deploy, and run "swarmctl proxy enable".',
  ].filter((line) => line !== false);
}

async function undo(context: ImportContext, flags: ImportFlags): Promise<void> {
  const { terminal, project, records, report } = context;
  const withData = flags.withData === true || records.record?.phase === 'returning';
  refuse(await findUndoObstacles(context, withData));
  const losesWrites = records.record?.phase === 'returned' || (!withData && hasNewerVolumes(records.record));
  const missing = losesWrites ? await describeMissingWrites(context) : [];
  missing.forEach(report);
  const { name, engine, folder } = project;
  const isManual = areRemoved(context);
  const { copies = [], volumes = [] } = records.record ?? {};
  const emptied = volumes.some(isAnonymousName) ? ' New ones will have empty anonymous volumes.' : '';
  if (isManual) report(`Compose's containers have been removed.${emptied}`);
  const filled = withData && !losesWrites && records.record?.phase !== 'copying' ? copies : [];
  for (const { source, volume } of filled)
    report(`${source} gets the changes of the volume ${volume}, which is removed.`);
  const isOpen = flags.plan === true || flags.yes !== true;
  if (isOpen && missing.length > 0 && hasNewerVolumes(records.record)) report('--with-data brings that along.');
  if (flags.plan === true) return report(`The import of ${name} can be undone.`);
  const start = isManual ? 'leave its start to you' : 'start its old containers with their images and settings';
  await confirm(flags, terminal, `Remove the stack ${name}, and ${start}?`);
  await goBack(context, withData);
  if (missing.length > 0)
    report(`Those volumes stay. On ${engine.name}, "docker volume inspect" shows where they are.`);
  if (isManual)
    throw new CliError(
      'not-converged',
      escapeLine(`To start ${name}, run "docker compose up -d" in ${folder} on ${engine.name}.`),
    );
  report(`Compose runs ${name} again.`);
}
