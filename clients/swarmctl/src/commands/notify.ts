import { parseDuration } from '@skep/compose/values';
import type { AddReceiverRequest, ReceiverFormat, ReceiverStatus } from '@skep/contracts';
import { formatDuration } from '@skep/objects';
import { type Command, Option } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import { forEachObject } from '../cli/each-object.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { READ } from '../client/listing.ts';
import { describeAge } from '../output/formatting/age.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../output/formatting/format.ts';
import { sortByName } from '../output/formatting/selection.ts';
import { accept } from '../spec/flag-reader.ts';

const INPUT_BYTES_MAX = 8_192;
/** Longer than the leader waits for the receiver. */
const TEST_DEADLINE_MS = 30_000;

const ADD_HELP = `
The URL is a secret: no command shows more than its scheme and host.

Examples:
  swarmctl notify add team - --format slack < webhook-url.txt
  swarmctl notify add phone https://ntfy.example.com/TOPIC --format ntfy --delay 2m
  swarmctl notify add monitor https://monitor.example.com/ping/TOKEN --heartbeat`;

interface AddFlags {
  readonly format?: ReceiverFormat;
  readonly delay?: string;
  readonly imageUpdates?: boolean;
  readonly heartbeat?: boolean;
  readonly interval?: string;
}

/** `swarmctl notify …` */
export function addNotify(program: Command, terminal: Terminal): void {
  const parent = program.command('notify').description('Manage notifications about problems');
  for (const add of [addAdd, addLs, addTest, addRm]) addHostFlag(add(parent, terminal));
}

function addAdd(parent: Command, terminal: Terminal): Command {
  const format = new Option('--format <format>', 'Format of the messages (default: json)');
  const heartbeat = new Option('--heartbeat', 'Send no messages, but request the URL while the cluster has a quorum');
  const command = parent
    .command('add')
    .description('Add a receiver that is told when a problem begins and ends')
    .argument('<name>', 'Name of the receiver')
    .argument('<url>', 'URL to post to, or - to read it from stdin')
    .addOption(format.choices(['json', 'slack', 'discord', 'ntfy']))
    .option('--delay <duration>', 'How long a problem must last, or be gone, before it is reported (default: 30s)')
    .option('--image-updates', 'Also tell it of each newer image, once')
    .addOption(heartbeat.conflicts(['format', 'delay', 'imageUpdates']))
    .option('--interval <duration>', 'Time between heartbeats (default: 1m)')
    .addHelpText('after', ADD_HELP);
  return command.action(async (name: string, url: string, flags: AddFlags) => {
    const { delay, interval } = flags;
    refuseUrlAsName(name);
    if (interval !== undefined && flags.heartbeat !== true) {
      throw new CliError('usage', '--interval needs --heartbeat. For messages, use --delay.');
    }
    const request: AddReceiverRequest = {
      name,
      format: flags.heartbeat === true ? 'heartbeat' : (flags.format ?? 'json'),
      ...(delay !== undefined && { delayMs: accept('delay', delay, parseDuration(delay)) }),
      ...(interval !== undefined && { intervalMs: accept('interval', interval, parseDuration(interval)) }),
      ...(flags.imageUpdates && { imageUpdates: true }),
      url: url === '-' ? await readUrl(terminal) : url,
    };
    await withConnection(addressFor(command, terminal), ({ notifications }) =>
      notifications.addReceiver(request, READ),
    );
    printLine(terminal.out, name);
  });
}

async function readUrl(terminal: Terminal): Promise<string> {
  const typed = await terminal.ask('URL: ', { hidden: true });
  return (typed ?? new TextDecoder().decode(await terminal.readInputBytes(INPUT_BYTES_MAX))).trim();
}

/** Keeps a URL that was given in place of the name out of the audit log, which records a request's name. */
function refuseUrlAsName(name: string): void {
  if (name.includes('/')) throw new CliError('usage', "Expected the receiver's name as the first argument, not a URL.");
}

function addLs(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('ls')
    .alias('list')
    .description('List receivers with their last delivery')
    .option('--format <format>', LIST_FORMATS)
    .option('-q, --quiet', 'Only show names');
  return command.action(async (flags: ListFlags) => {
    checkListFormat(flags);
    const all = await withConnection(addressFor(command, terminal), ({ notifications }) =>
      notifications.listReceivers({}, READ),
    );
    const receivers = sortByName(all.receivers, ({ name }) => name);
    printListing(terminal.out, flags, {
      header: ['NAME', 'HOST', 'FORMAT', 'TIMING', 'WAITING', 'DROPPED', 'LAST DELIVERY'],
      rows: receivers.map((receiver) => [
        receiver.name,
        receiver.origin,
        `${receiver.format}${receiver.imageUpdates ? ', with image updates' : ''}`,
        receiver.intervalMs === undefined
          ? `after ${formatDuration(receiver.delayMs ?? 0)}`
          : `every ${formatDuration(receiver.intervalMs)}`,
        String(receiver.waitingCount),
        String(receiver.droppedCount),
        describeAttempt(receiver, terminal.now()),
      ]),
      objects: receivers,
      ids: receivers.map(({ name }) => name),
    });
  });
}

function describeAttempt({ format, lastAttempt }: ReceiverStatus, nowMs: number): string {
  if (lastAttempt === undefined) return 'none';
  const { atMs, error } = lastAttempt;
  const when = `${format === 'heartbeat' ? 'since ' : ''}${describeAge(atMs, nowMs).toLowerCase()}`;
  return error === '' ? `ok ${when}` : `failed ${when}: ${error}`;
}

function addTest(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('test')
    .description('Send a test message from the leader')
    .argument('<name>', 'Name of the receiver');
  return command.action(async (name: string) => {
    refuseUrlAsName(name);
    const { error, remedy = 'Check its URL.' } = await withConnection(
      addressFor(command, terminal),
      ({ notifications }) => notifications.testReceiver({ name }, { deadlineMs: TEST_DEADLINE_MS }),
    );
    if (error !== '') throw new CliError('failed', `Cannot deliver to ${name}: ${error}. ${remedy}`);
    printLine(terminal.out, `Delivered to ${name}.`);
  });
}

function addRm(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('rm')
    .alias('remove')
    .description('Remove receivers and their waiting messages')
    .argument('<name...>', 'Names of the receivers');
  return command.action(async (names: readonly string[]) => {
    names.forEach(refuseUrlAsName);
    await withConnection(addressFor(command, terminal), ({ notifications }) =>
      forEachObject(names, async (name) => {
        await notifications.removeReceiver({ name }, READ);
        printLine(terminal.out, name);
      }),
    );
  });
}
