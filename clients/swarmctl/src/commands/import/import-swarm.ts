import { parseDuration } from '@skep/compose/values';
import { type Command, Option } from 'commander';
import { confirm } from '../../cli/confirm.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { asCliError } from '../../import/engines.ts';
import { refuse } from '../../import/plan-text.ts';
import { describePlan } from '../../import/swarm/describe-plan.ts';
import { finishImport, finishObstacles } from '../../import/swarm/finish.ts';
import { moveToSkep } from '../../import/swarm/move.ts';
import { findRefusals, type ImportContext, survey } from '../../import/swarm/survey.ts';
import { SwarmClient } from '../../import/swarm/swarm-client.ts';
import { recordOf } from '../../import/swarm/swarm-state.ts';
import { undoImport } from '../../import/swarm/undo.ts';
import { accept } from '../../spec/flag-reader.ts';

const HELP = `
Every machine of the Swarm must be a node of this cluster. Run the command again to continue after an interruption.

Examples:
  swarmctl import swarm --plan --with-secrets
  swarmctl import swarm --with-secrets --with-registry-auth
  swarmctl import swarm --undo
  swarmctl import swarm --finish`;

interface ImportFlags {
  readonly plan?: boolean;
  readonly undo?: boolean;
  readonly finish?: boolean;
  readonly yes?: boolean;
  readonly withSecrets?: boolean;
  readonly withRegistryAuth?: boolean;
  readonly timeout: string;
}

/** `swarmctl import swarm` */
export function addImportSwarm(parent: Command, terminal: Terminal): void {
  const forward = ['plan', 'withSecrets', 'withRegistryAuth'];
  const command = parent
    .command('swarm')
    .description("Move a Swarm's services into this cluster, and leave their data in place")
    .option('--plan', 'Show what would move, and change nothing (dry run)')
    .option('--with-secrets', "Read the values of Swarm's secrets")
    .option('--with-registry-auth', 'Send registry credentials from "docker login" to the nodes')
    .addOption(new Option('--undo', 'Give the services back to Swarm, with their present data').conflicts(forward))
    .addOption(new Option('--finish', 'Make the engines leave the Swarm').conflicts([...forward, 'undo']))
    .option('--timeout <duration>', 'Stop waiting for a service after this long without progress', '5m')
    .option('-y, --yes', 'Do not prompt for confirmation')
    .addHelpText('after', HELP);
  addHostFlag(command);
  command.action(async (flags: ImportFlags) => {
    const stallMs = accept('timeout', flags.timeout, parseDuration(flags.timeout));
    await withConnection(addressFor(command, terminal), async (connection) => {
      const context = {
        connection,
        terminal,
        stallMs,
        client: await SwarmClient.find(connection),
        withSecrets: flags.withSecrets === true,
        withRegistryAuth: flags.withRegistryAuth === true,
        report: (line: string): void => printLine(terminal.out, escapeLine(line)),
      };
      await (flags.undo === true ? undo : flags.finish === true ? finish : move)(context, flags);
    }).catch((error: unknown) => Promise.reject(asCliError(error)));
  });
}

async function move(context: ImportContext, flags: ImportFlags): Promise<void> {
  const { connection, terminal, report } = context;
  const found = await survey(context);
  describePlan(found).forEach(report);
  warn(terminal, ...found.plan.warnings.map(escapeLine));
  const images = found.plan.groups.flatMap(({ services }) => services.map(({ spec }) => spec.task.container.image));
  if (!context.withRegistryAuth && images.some((image) => image.includes('@'))) {
    warn(terminal, 'Swarm does not reveal registry credentials. If an image is private, use --with-registry-auth.');
  }
  refuse([...found.plan.obstacles, ...(await findRefusals(connection, found))]);
  if (flags.plan === true) return;
  await confirm(flags, terminal, 'Move these services to Skep?');
  await moveToSkep(context, found).catch((error: unknown) => {
    warn(terminal, 'The import is incomplete. Run the command again to continue, or with --undo to go back.');
    throw error;
  });
  report('Skep runs the services. Go back with --undo, or end the Swarm with --finish.');
}

async function undo(context: ImportContext, flags: ImportFlags): Promise<void> {
  const found = await survey(context);
  const names = found.swarm.services.filter((service) => recordOf(service) !== undefined).map(({ Spec }) => Spec.Name);
  if (names.length === 0) return context.report('Swarm has no imported service. There is nothing to undo.');
  const question = `Restart ${names.sort().join(', ')} in Swarm, with the images and settings from before the import?`;
  await confirm(flags, context.terminal, question);
  await undoImport(context, found);
  context.report('Swarm runs the services.');
}

async function finish(context: ImportContext, flags: ImportFlags): Promise<void> {
  const found = await survey(context);
  refuse(finishObstacles(found));
  await confirm(flags, context.terminal, 'Erase the Swarm with its secrets? The import can then no longer be undone.');
  await finishImport(context, found);
}
