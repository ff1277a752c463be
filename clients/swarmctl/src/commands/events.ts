import { messageOf } from '@skep/base';
import { type Parsed, problem, value } from '@skep/compose/values';
import { setTimeout as delay } from 'node:timers/promises';
import type { AnyObject, ObjectKind, WatchRequest, WatchResponse } from '@skep/contracts';
import { watchOf } from '@skep/objects';
import type { Command } from 'commander';
import { CliError, failedWith, isFailedCall } from '../cli/cli-error.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { READ } from '../client/listing.ts';
import { resolveServices } from '../client/service-reference.ts';
import { scalingOf } from '../output/services/autoscale-description.ts';
import { checkFormat } from '../output/formatting/format.ts';
import { accept } from '../spec/flag-reader.ts';
import { parseSince } from '../spec/since.ts';
import { repeatable } from '../spec/service-flags.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';

interface EventsFlags {
  readonly filter?: readonly string[];
  readonly since?: string;
  readonly format?: string;
}

/** The pause between attempts to resume after the connection to the manager was lost. */
const RESUME_PERIOD_MS = 1_000;

const KINDS: readonly ObjectKind[] = ['node', 'service', 'task', 'network', 'cluster', 'secret', 'config', 'volume'];
const FILTERS = ['kind', 'id', 'name', 'label', 'service', 'node'] as const;

const EXAMPLES = `
Filters: kind=KIND, id=ID, name=NAME, label=KEY=VALUE, service=SERVICE and node=NODE. The last two include the tasks of
the service or node. Repeated kind, id and name filters match any of their values. Label filters must all match.

Examples:
  swarmctl events                                       all new events
  swarmctl events --filter kind=task --filter node=w1   task events on one node
  swarmctl events --since 10m                           the last ten minutes, then new events
  swarmctl events --since 4211 --format json            events after a version, then new events`;

/** `swarmctl events` */
export function addEvents(program: Command, terminal: Terminal): void {
  const command = program
    .command('events')
    .description('Stream cluster events')
    .addOption(repeatable('-f, --filter <filter>', 'Filter events (see below)'))
    .option('--since <when>', 'Also show past events since a duration (10m), a timestamp or a version')
    .option('--format <format>', 'Output format: table (one line per event) or json (one full object per line)')
    .addHelpText('after', EXAMPLES);
  addHostFlag(command);
  command.action(async (flags: EventsFlags) => {
    checkFormat(flags);
    const filters = (flags.filter ?? []).map((text) => accept('filter', text, parseFilter(text)));
    const since =
      flags.since === undefined ? {} : accept('since', flags.since, parseStart(flags.since, terminal.now()));
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const request = await toRequest(control, filters, terminal);
      terminal.endOnBrokenPipe?.('succeed');
      await terminal.interruptible((signal) => follow({ control, request, since, flags, terminal, signal }));
    });
  });
}

interface Filter {
  readonly name: (typeof FILTERS)[number];
  readonly text: string;
}

function parseFilter(text: string): Parsed<Filter> {
  const [, name = '', rest = ''] = /^(\w+)=(.+)$/s.exec(text) ?? [];
  const found = FILTERS.find((known) => known === name);
  if (found === undefined) return problem(`${FILTERS.join('=, ')}= followed by a value`);
  if (found === 'kind' && !KINDS.includes(rest as ObjectKind))
    return problem(`kind= followed by one of ${KINDS.join(', ')}`);
  return value({ name: found, text: rest });
}

type Start = Pick<WatchRequest, 'sinceVersion' | 'sinceAtMs'>;

/** A whole number is a version, not seconds since 1970. */
function parseStart(text: string, nowMs: number): Parsed<Start> {
  if (/^\d{1,15}$/.test(text)) return value({ sinceVersion: Number(text) });
  const time = parseSince(text, nowMs);
  if (time.kind === 'value' && Number.isSafeInteger(time.value)) return value({ sinceAtMs: time.value });
  return problem('an event version, a duration such as 10m, or a timestamp such as 2026-01-02T13:23:37Z');
}

/** Warns when the stream does not reach back to the time that --since names. */
function warnOfGap({ sinceAtMs }: Start, { completeSinceAtMs }: WatchResponse, terminal: Terminal): void {
  if (sinceAtMs === undefined || completeSinceAtMs === undefined || completeSinceAtMs <= sinceAtMs) return;
  const oldest = new Date(completeSinceAtMs).toISOString();
  warn(terminal, `--since reaches back further than the retained events, which start at ${oldest}.`);
}

async function toRequest(
  control: Connection['control'],
  filters: readonly Filter[],
  terminal: Terminal,
): Promise<WatchRequest> {
  const texts = (name: Filter['name']): string[] => filters.filter((one) => one.name === name).map(({ text }) => text);
  const service = only('service', await resolveServices(control, texts('service'), terminal));
  const node = only('node', texts('node'));
  return watchOf({
    kinds: texts('kind') as ObjectKind[],
    ids: texts('id'),
    names: texts('name'),
    labels: Object.fromEntries(texts('label').map((text) => splitLabel(text))),
    serviceId: service === undefined ? '' : (await control.getService({ reference: service }, READ)).service.id,
    nodeId: node === undefined ? '' : (await control.getNode({ reference: node }, READ)).node.id,
  });
}

function only(name: string, texts: readonly string[]): string | undefined {
  if (texts.length > 1)
    throw new CliError('usage', `--filter ${name}= was specified ${texts.length} times. Specify it only once.`);
  return texts[0];
}

/** A label without a value has an empty one, as elsewhere. */
function splitLabel(text: string): readonly [string, string] {
  const at = text.indexOf('=');
  return at === -1 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

interface Following {
  readonly control: Connection['control'];
  readonly request: WatchRequest;
  readonly since: Start;
  readonly flags: EventsFlags;
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
}

/** Prints events until Ctrl-C. After a lost connection it resumes, without missing or repeating any. */
async function follow({ control, request, since, flags, terminal, signal }: Following): Promise<void> {
  let { sinceVersion } = since;
  let hasBegun = false;
  let isResuming = false;
  while (!signal.aborted) {
    try {
      // Holds a transaction's lines until it is complete, because a resumed stream sends all of it again.
      const lines: string[] = [];
      const wanted = sinceVersion === undefined ? { ...request, ...since } : { ...request, sinceVersion };
      for await (const response of control.watch(wanted, { signal })) {
        if (!hasBegun) warnOfGap(since, response, terminal);
        if (response.warning !== undefined) warn(terminal, `${response.warning}.`);
        hasBegun = true;
        isResuming = false;
        lines.push(...linesOf(response, flags));
        if (response.continues === true) continue;
        for (const line of lines.splice(0)) printLine(terminal.out, line);
        sinceVersion = response.versionIndex;
      }
    } catch (error) {
      if (signal.aborted) return;
      // If the stream never began, or cannot resume without a gap, the user decides what to do.
      if (!hasBegun || !isLost(error)) throw error;
      if (!isResuming) {
        printLine(terminal.err, `warning: ${messageOf(error)} Resuming after version ${sinceVersion}.`);
      }
      isResuming = true;
    }
    await delay(RESUME_PERIOD_MS, undefined, { signal }).catch(() => undefined);
  }
}

function isLost(error: unknown): boolean {
  return isFailedCall(error) && (failedWith(error, 'unavailable') || failedWith(error, 'deadline-exceeded'));
}

function linesOf({ events, versionIndex, atMs }: WatchResponse, { format }: EventsFlags): readonly string[] {
  return events.map(({ action, object: { kind, object } }) => {
    if (format === 'json') return JSON.stringify({ version: versionIndex, atMs, action, kind, object });
    const columns = [String(versionIndex).padEnd(10), action.padEnd(8), kind.padEnd(8), object.id];
    return `${columns.join('  ')}  ${nameOf({ kind, object } as AnyObject)}`.trimEnd();
  });
}

function nameOf({ kind, object }: AnyObject): string {
  switch (kind) {
    case 'node':
      return object.description?.hostname ?? '';
    case 'task':
      return `${object.serviceName}${object.slot === 0 ? '' : `.${object.slot}`} ${object.status.state}`;
    case 'service':
      return `${object.spec.annotations.name}${scalingOf(object)}`;
    case 'network':
    case 'volume':
    case 'cluster':
    case 'secret':
    case 'config':
      return object.spec.annotations.name;
  }
}
