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
import { addProgressFlags } from '../../spec/service-flags.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { awaitUpgrade, upgradeFailure } from '../../wait/upgrade.ts';
import { type ProgressFlags, readProgressFlags } from '../../wait/wait.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';
import { readOrigin } from './stack-origin.ts';

const HELP = `
Fetches the images that the stack's tags mean now, backs the stack up, and releases the running revision with them. It
needs no Compose file. A failed release is rolled back, unless a migration or a service with a pinned volume has run its
new image. Then the upgrade stops, or with --restore-on-failure restores the backup.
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
  readonly upgrade?: Upgrade;
  readonly failure?: CliError;
}

/** `swarmctl stack upgrade` */
export function addStackUpgrade(parent: Command, terminal: Terminal): void {
  const restoring = 'Show the maintenance page until the verdict, and restore the backup if the release fails';
  const command = parent
    .command('upgrade')
    .description("Install the newer images of a stack's tags, with a backup and a way back")
    .argument('[stack]', STACK_ARGUMENT)
    .addOption(repeatable('--service <name>', 'Only this service and those with its tag, even if it is held back'))
    .option('--plan', 'Only show what would be installed')
    .addOption(new Option('--all', 'Upgrade every stack in turn').conflicts(['service', 'detach']))
    .option('--no-backup', 'Take no backup first')
    .addOption(new Option('--restore-on-failure', restoring).conflicts('backup'));
  addProgressFlags(command);
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (given: string | undefined, flags: UpgradeFlags) => {
    refuseEmptyValues(command);
    if (flags.all === true && given !== undefined) throw new CliError('usage', 'Specify either a stack, or --all.');
    const { stallMs: timeoutMs } = readProgressFlags(flags);
    const named = flags.all === true ? undefined : await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const request = {
        ...{ services: flags.service ?? [], plannedImages: [], timeoutMs, validateOnly: flags.plan === true },
        ...{ withoutBackup: !flags.backup, restoreOnFailure: flags.restoreOnFailure === true },
        ...present('origin', await readOrigin({ address: connection.address }, terminal)),
      };
      const upgradeOne = (stack: string): Promise<Result> =>
        upgrade(connection, { ...request, stack }, flags, terminal);
      if (named === undefined) return upgradeAll(connection, upgradeOne, terminal);
      const { failure } = await upgradeOne(named);
      if (failure !== undefined) throw failure;
    });
  });
}

async function upgrade(
  connection: Connection,
  request: UpgradeStackRequest,
  { detach = false, quiet = false }: UpgradeFlags,
  terminal: Terminal,
): Promise<Result> {
  const { stack, validateOnly } = request;
  const { upgrade: begun, warnings } = await connection.upgrades.upgradeStack(request, REGISTRY_CALL);
  for (const line of begun ? describePlan(begun) : []) printLine(terminal.out, line);
  warn(terminal, ...warnings);
  if (begun === undefined) {
    const text = warnings.length === 0 ? 'up to date' : 'nothing to install';
    printLine(terminal.out, `${stack}: ${text}`);
    return { text };
  }
  if (validateOnly) return { text: 'would be upgraded', upgrade: begun };
  if (detach) return { text: 'started', upgrade: begun };
  const ended = await awaitUpgrade(connection, { stack, id: begun.id, isQuiet: quiet }, terminal);
  const result = { text: OUTCOMES[ended.outcome ?? 'stopped'], upgrade: ended };
  if (ended.outcome !== 'succeeded') return { ...result, failure: await upgradeFailure(connection, stack, ended) };
  const backup = ended.backupId === undefined ? '' : ` Backup ${ended.backupId} has the data from before.`;
  printLine(terminal.out, `Upgraded ${stack}. ${ended.summary}${backup}`);
  return result;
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
