import { parseArgs } from 'node:util';
import type { LogDirectory } from '@skep/adapter-log-store';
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

Shows what a manager's state directory holds. It only reads, and is for a manager that is stopped, or a copy.

Commands:
  summary              who this is, and how much there is of everything (the default)
  files                segments and snapshots
  records              records with their offsets, the newest ${LIMIT}
  entries              log entries and what they do, the newest ${LIMIT}
  members              the raft configuration
  objects [KIND [ID]]  counts; the objects of a kind; one object as JSON, without its secrets
  verify               checks every record, entry and object, and says what a restart would do

Options:
  --state-dir DIR      a state directory, or a raft directory that was set aside  (default /var/lib/skep)
  --format FORMAT      table or json                                              (default table)
  --before INDEX       records, entries: the last ones before this one
  --from INDEX         records, entries: the first ones from this one on
  --limit N            records, entries: this many                                (default ${LIMIT})
  -h, --help           print this and end

Exit codes:
  0  sound (verify: as a restart would find it, repairs included)
  1  damaged: the message names file and offset; what can be read up to there is shown all the same
  2  wrong usage, or no such thing
`;

const OPTIONS = {
  'state-dir': { type: 'string', default: '/var/lib/skep' },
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
    throw new InspectError('usage', `Cannot run "${positionals.join(' ')}": see --help.`);
  }
  const page = parsePageRequest(values);
  if (!PAGED.includes(name) && (values.from ?? values.before ?? values.limit) !== undefined) {
    const wanted = `only ${PAGED.join(' and ')} list in pages`;
    throw new InspectError('usage', `Cannot use --before, --from or --limit with ${name}: ${wanted}.`);
  }
  const show = ({ json, tables }: Report): void =>
    output.out(values.format === 'json' ? `${JSON.stringify(json, undefined, 2)}\n` : render(tables));
  const files = await readStateFiles(values['state-dir']);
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
    throw new Error(`--format "${parsed.values.format}" given, wanted table or json`);
  } catch (error) {
    throw new InspectError('usage', error instanceof Error ? error.message : String(error));
  }
}

// The return type follows from the options.
function parseKnown(args: readonly string[]) {
  return parseArgs({ args: [...args], options: OPTIONS, allowPositionals: true });
}

function render(tables: Report['tables']): string {
  return tables.map(({ header, rows }) => renderTable(header, rows)).join('\n');
}
