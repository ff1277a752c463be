import { CliError } from '../../cli/cli-error.ts';

type Path = readonly string[];

/** `.A.B`, relative to the current item, or `$name.A.B`. `$` alone is the whole object. */
interface Reference {
  readonly variable: string;
  readonly path: Path;
}

interface Range {
  readonly kind: 'range';
  readonly over: Reference;
  /** None, the item's, or the key's and the item's. */
  readonly variables: readonly string[];
  readonly body: Part[];
}

type Part =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'field'; readonly reference: Reference; readonly isJson: boolean }
  | Range;

/** The part of Go's templates that Docker's --format is mostly used for: fields, `json` and `range`. */
export type Template = readonly Part[];

/** What a variable stands for: a place in the object, or the key of the current item. */
type Binding = { readonly path: Path } | { readonly key: string | number };

const CURRENT = '.';
const REFERENCE = String.raw`(\$\w*)?(\.[\w.]*)?`;
const FIELD = new RegExp(String.raw`^(json\s+)?${REFERENCE}$`);
const RANGE = new RegExp(String.raw`^range\s+(?:(\$\w+)(?:\s*,\s*(\$\w+))?\s*:=\s*)?${REFERENCE}$`);

/** Throws CliError `usage` for an invalid template, or one that uses other features of Go's templates. */
export function parseTemplate(format: string, words: string): Template {
  if (!format.includes('{{')) {
    throw new CliError(
      'usage',
      `Invalid value "${format}" for --format. Expected ${words}, or a template such as {{.ID}}.`,
    );
  }
  const parts: Part[] = [];
  const open: Range[] = [];
  // As Docker does, since few shells pass on a real tab.
  for (const piece of format
    .replaceAll('\\t', '\t')
    .replaceAll('\\n', '\n')
    .split(/(\{\{.*?\}\})/)) {
    if (/^\{\{\s*end\s*\}\}$/.test(piece) && open.pop() !== undefined) continue;
    const part = parsePiece(piece, ['$', ...open.flatMap(({ variables }) => variables)]);
    (open.at(-1)?.body ?? parts).push(part);
    if (part.kind === 'range') open.push(part);
  }
  if (open.length > 0) throw new CliError('usage', 'A {{range}} in --format has no end. Add {{end}}.');
  return parts;
}

function parsePiece(piece: string, declared: readonly string[]): Part {
  if (!piece.includes('{{')) return { kind: 'text', text: piece };
  const inner = /^\{\{(.*)\}\}$/.exec(piece)?.[1]?.trim() ?? '';
  const range = RANGE.exec(inner);
  const field = FIELD.exec(inner);
  const [variable, dotted] = (range ?? field)?.slice(-2) ?? [];
  if (variable === undefined && dotted === undefined) {
    throw new CliError(
      'usage',
      `Unsupported expression "${piece}" in --format. ` +
        'Expected {{.FIELD}}, {{json .FIELD}} or {{range .FIELD}}…{{end}}.',
    );
  }
  if (variable !== undefined && !declared.includes(variable)) {
    throw new CliError('usage', `Unknown variable "${variable}" in --format. Declare it in a {{range}}.`);
  }
  const reference = { variable: variable ?? CURRENT, path: (dotted ?? '').split('.').filter((step) => step !== '') };
  if (range === null) return { kind: 'field', reference, isJson: field?.[1] !== undefined };
  return { kind: 'range', over: reference, variables: range.slice(1, 3).filter(Boolean), body: [] };
}

/** `show` is applied to each text value that is not printed as JSON. */
export function renderTemplate(
  template: Template,
  valueAt: (path: Path) => unknown,
  show: (text: string) => string,
): string {
  const render = (parts: Template, scope: Readonly<Record<string, Binding>>): string =>
    parts
      .map((part) => {
        if (part.kind === 'text') return part.text;
        const { variable, path } = part.kind === 'range' ? part.over : part.reference;
        const base = scope[variable] ?? { path: [] };
        const whole = 'path' in base ? [...base.path, ...path] : [];
        const value = 'path' in base ? valueAt(whole) : base.key;
        if (part.kind === 'field') {
          // Go's words for what is not there; nothing at all would look like an empty text.
          if (value === undefined) return '<no value>';
          return typeof value === 'string' && !part.isJson ? show(value) : JSON.stringify(value);
        }
        const [itemName = CURRENT, keyName = ''] = part.variables.toReversed();
        const renderItem = (key: string | number): string => {
          const item = { path: [...whole, String(key)] };
          return render(part.body, { ...scope, [CURRENT]: item, [itemName]: item, [keyName]: { key } });
        };
        return keysOf(value, whole).map(renderItem).join('');
      })
      .join('');
  return render(template, {});
}

/** A map is visited in the order of its keys, as Go does. */
function keysOf(value: unknown, path: Path): readonly (string | number)[] {
  if (Array.isArray(value)) return [...value.keys()];
  if (value === undefined || typeof value === 'object') return Object.keys(value ?? {}).sort();
  throw new CliError('usage', `Cannot range over .${path.join('.')} in --format. Expected a list or a map.`);
}
