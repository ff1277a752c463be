import { parseArgs } from 'node:util';
import type { LogDirectory } from '@skep/adapter-log-store';
import { messageOf } from '@skep/base';
import { LogStoreError } from '@skep/ports';
import { EXIT_CODES, InspectError } from './inspect-error.ts';
import { LIMIT, type PageRequest, parsePageRequest } from './page.ts';
import {
  listEntries,
  listFiles,
  listMembers,
  listObjects,
  listRecords,
  listVerification,
  type Report,
  summary,
} from './reports.ts';
import { readUpToDamage, readStateFiles, type StateFiles } from './state-files.ts';
import { renderTable } from './table.ts';

const HELP = `Usage: skep-inspect [COMMAND] [options]

Inspect a manager's state directory without modifying it. Use it on a stopped manager or on a copy.

Commands:
  summary              Show the node's identity and object counts (default)
  files                List log segments and snapshots
  records              List the latest ${LIMIT} records with their offsets
  entries              List the latest ${LIMIT} log entries and their changes
  members              Show the Raft configuration
  objects [KIND [ID]]  Count objects, list those of one kind, or show one as JSON with secrets redacted
  verify               Check every record, entry and object, and report what a restart would do

Options:
  --state-dir DIR      State directory, or a raft directory that was moved aside (default /var/lib/skep)
  --unlock-key-file F  File with the unlock key, for a manager with autolock; /dev/stdin for standard input
  --format FORMAT      Output format: table or json (default table)
  --before INDEX       For records and entries: show the items before this index
  --from INDEX         For records and entries: show the items starting at this index
  --limit N            For records and entries: number of items to show (default ${LIMIT})
  -h, --help           Show help

Exit codes:
  0  The state is intact (for verify: after any repairs that a restart would make)
  1  The state is corrupt; the message names the file and offset, and readable data before it is still shown
  2  Usage error, or the requested item was not found
`;

const OPTIONS = {
  'state-dir': { type: 'string', default: '/var/lib/skep' },
  'unlock-key-file': { type: 'string' },
  format: { type: 'string', default: 'table' },
  before: { type: 'string' },
  from: { type: 'string' },
  limit: { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

/** What a command is given to look at, and how it is asked. */
interface Inquiry {
  readonly files: StateFiles;
  readonly log: LogDirectory;
  readonly words: readonly string[];
  readonly page: PageRequest;
}

const COMMANDS: Readonly<Record<string, (inquiry: Inquiry) => Report | Promise<Report>>> = {
  summary: ({ files, log }) => summary(files, log),
  files: ({ files, log }) => listFiles(files, log),
  records: ({ log, page }) => listRecords(log, page),
  entries: ({ log, page }) => listEntries(log, page),
  members: ({ files, log }) => listMembers(files, log),
  objects: ({ files, log, words }) => listObjects(files, log, words),
};

/** Those that list in pages. */
const PAGED = ['records', 'entries'];

/** How many words may follow a command. */
const WORDS_MAX: Readonly<Record<string, number>> = { objects: 2 };

export interface Output {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
}

/** Runs one command line. Resolves with the exit code; rejects only for errors of the program itself. */
export async function run(args: readonly string[], output: Output): Promise<number> {
  try {
    return EXIT_CODES[await answer(args, output)];
  } catch (error) {
    if (error instanceof LogStoreError) {
      output.err(`${error.message}.\n`);
      return EXIT_CODES.damaged;
    }
    if (!(error instanceof InspectError)) throw error;
    output.err(`${error.message}\n`);
    return EXIT_CODES[error.code];
  }
}

async function answer(args: readonly string[], output: Output): Promise<'sound' | 'damaged'> {
  const { values, positionals } = parse(args);
  if (values.help) {
    output.out(HELP);
    return 'sound';
  }
  const [name = 'summary', ...words] = positionals;
  const inspect = COMMANDS[name];
  if ((inspect === undefined && name !== 'verify') || words.length > (WORDS_MAX[name] ?? 0)) {
    throw new InspectError('usage', `Invalid command "${positionals.join(' ')}". See --help.`);
  }
  const page = parsePageRequest(values);
  if (!PAGED.includes(name) && (values.from ?? values.before ?? values.limit) !== undefined) {
    const remedy = `Use them only with ${PAGED.join(' or ')}.`;
    throw new InspectError('usage', `--before, --from and --limit do not apply to ${name}. ${remedy}`);
  }
  const show = ({ json, tables }: Report): void =>
    output.out(values.format === 'json' ? `${JSON.stringify(json, undefined, 2)}\n` : render(tables));
  const files = await readStateFiles(values['state-dir'], values['unlock-key-file']);
  if (inspect === undefined) {
    // It reads the log by itself, as strictly as a restart.
    const verification = await listVerification(files);
    show(verification);
    return verification.isSound ? 'sound' : 'damaged';
  }
  const { log, damage } = await readUpToDamage(files);
  const damages = [files.member.damage, damage].filter((each) => each !== undefined);
  try {
    show(await inspect({ files, log, words, page }));
  } finally {
    for (const { message } of damages) output.err(`${message}.\n`);
  }
  return damages.length === 0 ? 'sound' : 'damaged';
}

function parse(args: readonly string[]): ReturnType<typeof parseKnown> {
  try {
    const parsed = parseKnown(args);
    if (['table', 'json'].includes(parsed.values.format)) return parsed;
    throw new Error(`Invalid value "${parsed.values.format}" for --format. Expected table or json.`);
  } catch (error) {
    throw new InspectError('usage', messageOf(error));
  }
}

// The return type follows from the options.
function parseKnown(args: readonly string[]) {
  return parseArgs({ args: [...args], options: OPTIONS, allowPositionals: true });
}

function render(tables: Report['tables']): string {
  return tables.map(({ header, rows }) => renderTable(header, rows)).join('\n');
}
