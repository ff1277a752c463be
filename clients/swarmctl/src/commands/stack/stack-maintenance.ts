import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { messageOf } from '@skep/base';
import { parseDuration } from '@skep/compose/values';
import type { GetMaintenanceResponse, Maintenance } from '@skep/contracts';
import { MAINTENANCE_PAGE_BYTES_MAX, parseIpRange } from '@skep/objects';
import { Argument, type Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { accept } from '../../spec/flag-reader.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { waitForProxies } from '../../wait/proxies.ts';
import { resolveStackName, STACK_ARGUMENT } from './stack-input.ts';

const PAGE_LIMIT = `${MAINTENANCE_PAGE_BYTES_MAX / 1024} KiB`;

const HELP = `
Tasks keep running, and published ports stay open. Deploys and rollbacks do not end the maintenance.
Each "on" replaces the page and the allowed addresses.
Returns once every proxy has the change. If one has not confirmed it, the change stays, and the exit code is 3.

Examples:
  swarmctl stack maintenance on --page maintenance.html --allow 203.0.113.7 shop
  swarmctl stack maintenance off shop`;

type State = 'on' | 'off';

interface MaintenanceFlags {
  readonly page?: string;
  readonly allow?: readonly string[];
  readonly timeout: string;
}

/** `swarmctl stack maintenance` */
export function addStackMaintenance(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('maintenance')
    .description("Make a stack's routes answer 503 with a maintenance page, or serve again")
    .addArgument(new Argument('<state>', 'Start or end the maintenance').choices(['on', 'off']))
    .argument('[stack]', STACK_ARGUMENT)
    .option('--page <file>', `HTML page in UTF-8, of at most ${PAGE_LIMIT} (default: a plain one)`)
    .addOption(repeatable('--allow <cidr>', 'Serve clients at these addresses as usual'))
    .option('--timeout <duration>', 'Time to wait for the proxies; 0 waits without a limit', '30s');
  addHostFlag(command).addHelpText('after', HELP);
  command.action(async (state: State, given: string | undefined, flags: MaintenanceFlags) => {
    const timeoutMs = accept('timeout', flags.timeout, parseDuration(flags.timeout));
    const maintenance = await readMaintenance(state, flags);
    const stack = await resolveStackName(given, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { versionIndex, warnings } = await connection.stacks.setMaintenance(
        { stack, ...(maintenance && { maintenance }) },
        READ,
      );
      warn(terminal, ...warnings);
      refuseUnconfirmed(stack, state, await waitForProxies(connection, { stack, versionIndex }, timeoutMs, terminal));
      printLine(terminal.out, `Maintenance of ${stack} is ${state}.`);
    });
  });
}

async function readMaintenance(state: State, { page, allow = [] }: MaintenanceFlags): Promise<Maintenance | undefined> {
  if (state === 'off') {
    if (page === undefined && allow.length === 0) return undefined;
    throw new CliError('usage', '--page and --allow apply only to "on". Leave them out.');
  }
  const invalid = allow.find((text) => parseIpRange(text) === undefined);
  if (invalid !== undefined) {
    throw new CliError('usage', `Invalid value "${invalid}" for --allow. Give an IP address or a CIDR.`);
  }
  return { page: page === undefined ? '' : await readPage(page), allowedAddresses: allow };
}

async function readPage(file: string): Promise<string> {
  const refuse = (reason: string): never => {
    throw new CliError('usage', `Cannot use "${file}" for --page: ${reason}.`);
  };
  // `end` is inclusive, so this reads one byte more than a page may have.
  const stream = createReadStream(file, { end: MAINTENANCE_PAGE_BYTES_MAX });
  const bytes = await buffer(stream).catch((error: unknown) => refuse(messageOf(error)));
  if (bytes.toString().trim() === '') refuse('it is empty. Leave out the flag for the default page');
  if (bytes.length > MAINTENANCE_PAGE_BYTES_MAX) refuse(`it exceeds ${PAGE_LIMIT}. Load large parts from another host`);
  // ASCII that was saved as UTF-16 is valid UTF-8, with NUL bytes.
  if (!isUtf8(bytes) || bytes.includes(0)) refuse('it is not UTF-8. Convert it');
  return bytes.toString();
}

function refuseUnconfirmed(stack: string, state: State, { enabled, unconfirmed }: GetMaintenanceResponse): void {
  if (enabled !== (state === 'on')) {
    const problem = `Somebody has turned the maintenance of ${stack} ${enabled ? 'on' : 'off'} meanwhile.`;
    throw new CliError('not-converged', `${problem} See "swarmctl status".`);
  }
  if (unconfirmed.length === 0) return;
  const risk = state === 'on' ? 'pass requests to its tasks' : 'answer 503';
  const lines = [
    `Maintenance of ${stack} is ${state}, but these proxies have not confirmed it, and may still ${risk}:`,
    ...unconfirmed.map(({ hostname, reason }) => `  ${hostname}: ${reason}`),
    'Repair or remove these nodes. Repeat the command to wait for them again.',
  ];
  throw new CliError('not-converged', lines.join('\n'));
}
