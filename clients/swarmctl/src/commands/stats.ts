import { setTimeout as delay } from 'node:timers/promises';
import type { TrafficRow, UsageRow, WatchUsageRequest } from '@skep/contracts';
import { READ, readPages } from '@skep/deploy/control';
import type { Command } from 'commander';
import { CliError, failedWith } from '../cli/cli-error.ts';
import { escapingSink, printLine, type Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { resolveServices } from '../client/service-reference.ts';
import { checkListFormat, LIST_FORMATS, type Listing, printListing, truncate } from '../output/formatting/format.ts';
import { trafficListing } from '../output/services/traffic-listing.ts';
import { usageListing } from '../output/services/usage-listing.ts';
import { repeatable } from '../spec/service-flags.ts';

interface StatsFlags {
  readonly by?: string;
  readonly node?: readonly string[];
  readonly stream: boolean;
  readonly format?: string;
}

interface Frame {
  readonly listing: Listing;
  readonly warnings: readonly string[];
}

interface FrameSource {
  readonly read: () => AsyncGenerator<Frame>;
  readonly empty: Listing;
}

const GROUPINGS = ['service', 'task', 'node', 'route'] as const;
const RECONNECT_PERIOD_MS = 1_000;
const DEFAULT_TERMINAL_ROWS = 24;

const HELP = `
A CPU usage of 100% is one core. A dash means that a figure is unknown. A node's row is the sum of its tasks.
A route's row covers the last minute on all nodes. Its times end at the headers of a task's response.

Examples:
  swarmctl stats                             all services, until Ctrl-C
  swarmctl stats --by task web               each task of one service
  swarmctl stats --by route                  requests, errors and response times
  swarmctl stats --node w1                   the services on one node
  swarmctl stats --by node --no-stream --format json`;

/** `swarmctl stats` */
export function addStats(program: Command, terminal: Terminal): void {
  const command = program
    .command('stats')
    .description('Show live CPU, memory and network usage, or the traffic of routes')
    .argument('[service...]', 'Only count the tasks of these services')
    .option('--by <grouping>', 'One row for each service (default), task, node or route')
    .addOption(repeatable('--node <node>', 'Only count the tasks on this node'))
    .option('--no-stream', 'Print the usage once and exit')
    .option('--format <format>', LIST_FORMATS)
    .addHelpText('after', HELP);
  addHostFlag(command);
  command.action(async (given: readonly string[], flags: StatsFlags) => {
    checkListFormat(flags);
    const grouping = GROUPINGS.find((known) => known === (flags.by ?? 'service'));
    if (grouping === undefined) {
      throw new CliError('usage', `Invalid value "${flags.by}" for --by. Expected service, task, node or route.`);
    }
    const nodes = flags.node ?? [];
    if (grouping === 'route' && nodes.length > 0) {
      throw new CliError('usage', 'The figures of a route are for all nodes together. Leave out --node.');
    }
    const endpoint = addressFor(command, terminal);
    if (endpoint.onStaleRead !== undefined) {
      throw new CliError('usage', 'Only the leader knows the usage, so stats cannot use --stale. Leave it out.');
    }
    terminal.endOnBrokenPipe?.('succeed');
    await withConnection(endpoint, (connection) =>
      terminal.interruptible(async (signal) => {
        const services = await resolveServices(connection.control, given, terminal);
        const source: FrameSource =
          grouping === 'route'
            ? { read: () => readTraffic(connection, services, signal), empty: trafficListing([]) }
            : {
                read: () => readUsage(connection, { grouping, services, nodes }, signal),
                empty: usageListing([], grouping, new Map()),
              };
        const print = framePrinter(terminal, flags);
        for await (const frame of followFrames(source, signal)) {
          print(frame);
          if (!flags.stream) return;
        }
      }),
    );
  });
}

/** Until the signal aborts. Once it has begun, it reconnects when the leader is lost, and says so in an empty frame. */
async function* followFrames({ read, empty }: FrameSource, signal: AbortSignal): AsyncGenerator<Frame> {
  let state: 'new' | 'live' | 'lost' = 'new';
  while (!signal.aborted) {
    try {
      for await (const frame of read()) {
        state = 'live';
        yield frame;
      }
    } catch (error) {
      if (signal.aborted) return;
      if (state === 'new' || !(failedWith(error, 'unavailable') || failedWith(error, 'deadline-exceeded'))) throw error;
      const warnings = ['The connection to the leader was lost. Reconnecting.'];
      if (state === 'live') yield { listing: empty, warnings };
      state = 'lost';
    }
    await delay(RECONNECT_PERIOD_MS, undefined, { signal }).catch(() => undefined);
  }
}

async function* readTraffic(
  { traffic }: Connection,
  services: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<Frame> {
  const rows: TrafficRow[] = [];
  for await (const { rows: part, continues, warnings } of traffic.watchTraffic({ services }, { signal })) {
    rows.push(...part);
    if (continues !== true) yield { listing: trafficListing(rows.splice(0)), warnings };
  }
}

async function* readUsage(
  { usage, control }: Connection,
  request: WatchUsageRequest,
  signal: AbortSignal,
): AsyncGenerator<Frame> {
  const rows: UsageRow[] = [];
  const nodeNames = new Map<string, string>();
  for await (const { rows: part, continues, warnings } of usage.watchUsage(request, { signal })) {
    rows.push(...part);
    if (continues === true) continue;
    if (request.grouping === 'task' && rows.some(({ nodeId }) => !nodeNames.has(nodeId))) {
      const pages = await readPages((pageToken) => control.listNodes({ pageSize: 0, pageToken }, READ));
      for (const { id, description } of pages.flatMap(({ nodes }) => nodes))
        nodeNames.set(id, description?.hostname ?? id);
    }
    yield { listing: usageListing(rows.splice(0), request.grouping, nodeNames), warnings };
  }
}

/** Redraws in place on a terminal. Elsewhere frames follow each other, and a warning is printed when it is new. */
function framePrinter(terminal: Terminal, flags: StatsFlags): (frame: Frame) => void {
  if (flags.stream && flags.format !== 'json' && terminal.out.isTty) return redrawer(terminal, flags);
  let shown: readonly string[] = [];
  return ({ listing, warnings }) => {
    if (flags.stream && flags.format === 'json') printLine(terminal.out, JSON.stringify(listing.objects));
    else printListing(terminal.out, flags, listing);
    for (const warning of warnings) if (!shown.includes(warning)) warn(terminal, warning);
    shown = warnings;
  };
}

/** The cursor cannot move above the screen, so a frame is cut to fit on it. */
function redrawer(terminal: Terminal, flags: StatsFlags): (frame: Frame) => void {
  let shownCount = 0;
  return ({ listing, warnings }) => {
    const { rows, columns } = terminal.raw().out;
    const width = columns || terminal.out.columns;
    let text = '';
    const sink = escapingSink({ isTty: false, columns: width, writeRaw: (data) => void (text += String(data)) });
    for (const warning of warnings) printLine(sink, `warning: ${warning}`);
    const notes = text.match(new RegExp(`.{1,${width}}`, 'g')) ?? [];
    text = '';
    printListing(sink, flags, listing);
    const table = text.replaceAll('\t', ' ').split('\n').slice(0, -1);
    const room = Math.max(1, (rows || DEFAULT_TERMINAL_ROWS) - notes.length - 2);
    const more = table.length > room ? [`… and ${table.length - room} more; --no-stream shows all`] : [];
    const lines = [...table.slice(0, room), ...more, ...notes];
    const up = shownCount === 0 ? '' : `\u001b[${shownCount}A\r\u001b[J`;
    terminal.out.writeRaw(`${up}${lines.map((line) => `${truncate(line, width)}\n`).join('')}`);
    shownCount = lines.length;
  };
}
