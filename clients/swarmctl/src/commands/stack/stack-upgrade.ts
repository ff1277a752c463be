import { present } from '@skep/compose/values';
import type { Upgrade, UpgradeOutcome, UpgradeStackRequest } from '@skep/contracts';
import { shortDigestOf, stackOfSpec } from '@skep/objects';
import { type Command, Option } from 'commander';
import { CliError, isFailedCall, toCliError } from '../../cli/cli-error.ts';
import { refuseEmptyValues } from '../../cli/empty-values.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices } from '../../client/listing.ts';
import { REGISTRY_CALL } from '../../client/registry-call.ts';
import { renderTable } from '../../output/formatting/table.ts';
import { addProgressFlags, repeatable, restoreOnFailureOption } from '../../spec/service-flags.ts';
import { findRepeated, followStackOperation } from '../../wait/stack-operation.ts';
import { type ProgressFlags, readProgressFlags, type WaitOptions } from '../../wait/wait.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';
import { readOrigin } from './stack-origin.ts';

const HELP = `
Fetches the images that the stack's tags mean now, backs the stack up, and releases the running revision with them. It
needs no Compose file. A failure takes the way back that x-release declares. Without one, it is rolled back, unless the
stack has data, which the old images may no longer read. Then the upgrade stops.
Exits with 1 if it changed no service, and with 3 if the release failed. The leader goes on if you press Ctrl-C.

Examples:
  swarmctl stack upgrade --plan shop
  swarmctl stack upgrade --restore-on-failure shop
  swarmctl stack upgrade --all`;

const OUTCOMES: Readonly<Record<UpgradeOutcome, string>> = {
  succeeded: 'upgraded',
  'not-started': 'not started',
  'rolled-back': 'failed, rolled back',
  restored: 'failed, restored',
  stopped: 'failed, needs attention',
};

interface UpgradeFlags extends ProgressFlags {
  readonly service?: readonly string[];
  readonly plan?: boolean;
  readonly all?: boolean;
  /** Commander's name for --no-backup. */
  readonly backup: boolean;
  readonly restoreOnFailure?: boolean;
}

/** What became of one stack. */
interface Result {
  readonly text: string;
  readonly upgrade?: Pick<Upgrade, 'changes' | 'backupId'>;
  readonly failure?: CliError;
}

/** `swarmctl stack upgrade` */
export function addStackUpgrade(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('upgrade')
    .description("Install the newer images of a stack's tags, with a backup and a way back")
    .argument('[stack]', STACK_ARGUMENT)
    .addOption(repeatable('--service <name>', 'Only this service and those with its tag, even if it is held back'))
    .option('--plan', 'Only show what would be installed')
    .addOption(new Option('--all', 'Upgrade every stack in turn').conflicts(['service', 'detach']))
    .option('--no-backup', 'Take no backup first')
    .addOption(restoreOnFailureOption().conflicts('backup'));
  addProgressFlags(command);
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string | undefined, flags: UpgradeFlags) => {
    refuseEmptyValues(command);
    if (flags.all === true && given !== undefined) throw new CliError('usage', 'Specify either a stack, or --all.');
    const waiting = readProgressFlags(flags);
    const named = flags.all === true ? undefined : await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const request = {
        ...{
          services: flags.service ?? [],
          plannedImages: [],
          timeoutMs: waiting.stallMs,
          validateOnly: flags.plan === true,
        },
        ...{ withoutBackup: !flags.backup, restoreOnFailure: flags.restoreOnFailure === true },
        ...present('origin', await readOrigin({ address: connection.address }, terminal)),
      };
      const upgradeOne = (stack: string): Promise<Result> =>
        upgrade(connection, { ...request, stack }, waiting, terminal);
      if (named === undefined) return upgradeAll(connection, upgradeOne, terminal);
      const { failure } = await upgradeOne(named);
      if (failure !== undefined) throw failure;
    });
  });
}

async function upgrade(
  connection: Connection,
  request: UpgradeStackRequest,
  waiting: WaitOptions,
  terminal: Terminal,
): Promise<Result> {
  const { stack, validateOnly, services, withoutBackup, restoreOnFailure } = request;
  const choices = ['upgrade', validateOnly, services, withoutBackup, restoreOnFailure];
  const { command, operation: repeated } = await findRepeated(connection, stack, choices, terminal);
  const begun = repeated ?? (await start(connection, { ...request, command }, terminal));
  if ('text' in begun) return begun;
  if (waiting.detach) return { text: 'started' };
  const { operation, failure } = await followStackOperation(
    connection,
    { id: begun.id, kind: 'upgrade' },
    { ...waiting, stack },
    terminal,
  );
  const result = { text: OUTCOMES[operation.outcome ?? 'stopped'], upgrade: operation };
  if (failure !== undefined) return { ...result, failure };
  const backup = operation.backupId === undefined ? '' : ` Backup ${operation.backupId} has the data from before.`;
  printLine(terminal.out, `Upgraded ${stack}. ${operation.summary}${backup}`);
  return result;
}

/** Resolves with a result if there is no upgrade to follow. */
async function start(
  { upgrades }: Connection,
  request: UpgradeStackRequest,
  terminal: Terminal,
): Promise<Upgrade | Result> {
  const { upgrade: begun, warnings } = await upgrades.upgradeStack(request, REGISTRY_CALL);
  for (const line of begun ? describePlan(begun) : []) printLine(terminal.out, line);
  warn(terminal, ...warnings);
  if (begun !== undefined) return request.validateOnly ? { text: 'would be upgraded', upgrade: begun } : begun;
  const text = warnings.length === 0 ? 'up to date' : 'nothing to install';
  printLine(terminal.out, `${request.stack}: ${text}`);
  return { text };
}

function describePlan({ changes, takesBackup, restoresOnFailure }: Upgrade): readonly string[] {
  const lines = changes.map(({ service, before, after }) => {
    const [tag] = after.split('@');
    return `${service}: ${tag} from ${shortDigestOf(before)} to ${shortDigestOf(after)}`;
  });
  if (!takesBackup) return [...lines, 'No backup is taken.'];
  const failure = restoresOnFailure
    ? ' Routes show the maintenance page until the verdict, and a failure restores it.'
    : '';
  return [...lines, `A backup is taken first.${failure}`];
}

/** Upgrades the stacks one at a time, and continues after one has failed. */
async function upgradeAll(
  connection: Connection,
  upgradeOne: (stack: string) => Promise<Result>,
  terminal: Terminal,
): Promise<void> {
  const services = await listServices(connection.control, { withoutStatuses: true });
  const stacks = [...new Set(services.flatMap(({ service }) => stackOfSpec(service.spec) ?? []))].sort();
  const results = new Map<string, Result>();
  for (const stack of stacks) {
    const result = await upgradeOne(stack).catch((error: unknown): Result => {
      // The upgrade may still be running, so no other may start.
      if (!isFailedCall(error) || error.isUnanswered) throw error;
      return { text: OUTCOMES['not-started'], failure: toCliError(error) };
    });
    if (result.failure !== undefined) terminal.err.write(`${stack}: ${result.failure.message}\n`);
    results.set(stack, result);
  }
  const rows = [...results].map(([stack, { text, upgrade: one }]) => {
    const names = one?.changes.map(({ service }) => service.replace(`${stack}_`, '')).join(', ');
    return [stack, text, names || '-', one?.backupId ?? '-'];
  });
  terminal.out.write(`\n${renderTable(['STACK', 'RESULT', 'SERVICES', 'BACKUP'], rows)}`);
  const failed = [...results].filter(([, { failure }]) => failure !== undefined);
  if (failed.length === 0) return;
  const hasReleased = failed.some(([, { failure }]) => failure?.code === 'not-converged');
  throw new CliError(
    hasReleased ? 'not-converged' : 'failed',
    `Not upgraded: ${failed.map(([stack]) => stack).join(', ')}.`,
  );
}
