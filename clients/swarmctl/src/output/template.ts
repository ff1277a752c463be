import { CliError } from '../cli/cli-error.ts';

/** A text, or a field to fill in: `{{.Name}}`, or as JSON `{{json .Name}}`. No steps in the path: the whole object. */
type Part =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'field'; readonly path: readonly string[]; readonly isJson: boolean };

/** A text with fields in double braces: the part of Go's templates that Docker's --format is mostly used for. */
export type Template = readonly Part[];

const FIELD = /^\{\{\s*(json\s+)?\.([\w.]*)\s*\}\}$/;

/** Throws CliError `usage` for an invalid template, or one that uses Go template features other than fields. */
export function parseTemplate(format: string, words: string): Template {
  if (!format.includes('{{')) {
    throw new CliError(
      'usage',
      `Invalid value "${format}" for --format. Expected ${words}, or a template such as {{.ID}}.`,
    );
  }
  // As Docker does, since few shells pass on a real tab.
  const text = format.replaceAll('\\t', '\t').replaceAll('\\n', '\n');
  return text.split(/(\{\{.*?\}\})/).map((part) => {
    if (!part.includes('{{')) return { kind: 'text', text: part };
    const [, json, path] = FIELD.exec(part) ?? [];
    if (path === undefined) {
      throw new CliError(
        'usage',
        `Unsupported expression "${part}" in --format. Expected {{.FIELD}} or {{json .FIELD}}.`,
      );
    }
    return { kind: 'field', path: path.split('.').filter((step) => step !== ''), isJson: json !== undefined };
  });
}

/** `show` is applied to each text value that is not printed as JSON. */
export function renderTemplate(
  template: Template,
  valueAt: (path: readonly string[]) => unknown,
  show: (text: string) => string,
): string {
  return template
    .map((part) => {
      if (part.kind === 'text') return part.text;
      const value = valueAt(part.path);
      // Go's words for what is not there; nothing at all would look like an empty text.
      if (value === undefined) return '<no value>';
      return typeof value === 'string' && !part.isJson ? show(value) : JSON.stringify(value);
    })
    .join('');
}
