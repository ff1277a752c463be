import { CliError } from '../../cli/cli-error.ts';
import type { TextSink } from '../../cli/terminal.ts';
import { escapeLine } from '../../cli/escape.ts';
import { renderTable } from './table.ts';
import { parseTemplate, renderTemplate, type Template } from './template.ts';

/** Characters of an id in a table. The whole id is shown with --no-trunc. */
const SHORT_ID_LENGTH = 12;

/** The flags that every listing has. */
export interface ListFlags {
  readonly format?: string;
  readonly quiet?: boolean;
  readonly filter?: readonly string[];
}

/** Help text for the --format flag of listings. */
export const LIST_FORMATS = 'Output format: table, json or a template such as {{.ID}}';

/** A listing: what it shows as a table, what as JSON, and the ids for --quiet. */
export interface Listing {
  readonly header: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** As the API has them. */
  readonly objects: readonly unknown[];
  readonly ids: readonly string[];
}

/** Rejects an unknown format. Call it before making any request. */
export function checkFormat(flags: { readonly format?: string }): void {
  if (isWord(flags.format)) return;
  throw new CliError('usage', `Invalid value "${flags.format}" for --format. Expected table or json.`);
}

/** The same for listings, which can be printed by a template too. */
export function checkListFormat({ format }: ListFlags): void {
  if (!isWord(format)) templateOf(format);
}

function isWord(format: string | undefined): format is 'table' | 'json' | undefined {
  return format === undefined || format === 'table' || format === 'json';
}

/** True if cells should be raw values, without table decoration. */
export function isForTemplate({ format }: ListFlags): boolean {
  return !isWord(format);
}

/** Whether a listing is printed as its own table. Programs read the other formats. */
export function isPlainTable({ format, quiet }: ListFlags): boolean {
  return format !== 'json' && quiet !== true && isWord(format);
}

export function printListing(out: TextSink, flags: ListFlags, listing: Listing): void {
  if (flags.format === 'json') printJson(out, listing.objects);
  else if (flags.quiet === true) out.write(listing.ids.map((id) => `${escapeLine(id)}\n`).join(''));
  else if (isWord(flags.format)) out.write(renderTable(listing.header, listing.rows));
  else out.write(renderByTemplate(flags.format, listing));
}

const TABLE_WORD = 'table ';

function templateOf(format: string): Template {
  return parseTemplate(format.startsWith(TABLE_WORD) ? format.slice(TABLE_WORD.length) : format, 'table, json');
}

/** A line for each row; after the word "table" under a header, with tabs between columns. */
function renderByTemplate(format: string, { header, rows, ids }: Listing): string {
  const template = templateOf(format);
  const lineOf = (cells: readonly string[]): string =>
    renderTemplate(
      template,
      (path) => (path.length === 0 ? fieldsOf(header, cells) : cells[columnOf(header, path)]),
      escapeLine,
    );
  // Also when it is not shown: it finds fields that there are not.
  const title = lineOf(header);
  const lines = rows.map((row, at) => lineOf([ids[at] ?? '', ...row.slice(1)]));
  if (!format.startsWith(TABLE_WORD)) return lines.map((line) => `${line}\n`).join('');
  const [first = [], ...others] = [title, ...lines].map((line) => line.split('\t'));
  return renderTable(first, others);
}

/** The column that a field stands for: .DesiredState is DESIRED STATE, and .CreatedAt, as Docker has it, CREATED. */
function columnOf(header: readonly string[], path: readonly string[]): number {
  const wanted = path.join('.').toLowerCase();
  const column = header.findIndex((title) => {
    const name = fieldName(title).toLowerCase();
    return name === wanted || `${name}at` === wanted;
  });
  if (column !== -1) return column;
  const names = header.map((title) => `.${fieldName(title)}`).join(', ');
  throw new CliError('usage', `Unknown field "{{.${path.join('.')}}}" in --format. Expected one of ${names}.`);
}

function fieldsOf(header: readonly string[], cells: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(header.map((title, column) => [fieldName(title), cells[column] ?? '']));
}

/** "DESIRED STATE" is DesiredState; short ones such as ID stay. */
function fieldName(title: string): string {
  return title
    .split(' ')
    .map((word) => (word === 'ID' || word === 'VNI' ? word : capitalise(word.toLowerCase())))
    .join('');
}

export function printJson(out: TextSink, value: unknown): void {
  out.write(`${JSON.stringify(value, undefined, 2)}\n`);
}

export function shortId(id: string): string {
  return id.slice(0, SHORT_ID_LENGTH);
}

/** "stop-first" reads "Stop-first". */
export function capitalise(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}

/** With a capital letter and one full stop. */
export function asSentence(text: string): string {
  return capitalise(text.endsWith('.') ? text : `${text}.`);
}

/** Truncates a text to a length, ending it with an ellipsis. */
export function truncate(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1)}…`;
}
