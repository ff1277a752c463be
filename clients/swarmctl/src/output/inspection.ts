import { type Command, Option } from 'commander';
import { escapeLine } from '../cli/escape.ts';
import { capitalise, printJson } from './format.ts';
import { valueAt } from './object-fields.ts';
import { parseTemplate, renderTemplate, type Template } from './template.ts';
import type { TextSink } from '../cli/terminal.ts';

/** The flags of every `inspect`. */
export interface InspectFlags {
  readonly pretty?: boolean;
  readonly format?: 'json' | ObjectTemplate;
}

/** A template, and the API message whose fields it names. */
interface ObjectTemplate {
  readonly template: Template;
  readonly messageName: string;
}

/** The command's parent is named after the kind of object: `service inspect` shows a Service. */
export function addInspectFlags(command: Command): void {
  const messageName = capitalise(command.parent?.name() ?? '');
  command.option('--pretty', 'Print in a human-friendly format');
  command.addOption(
    new Option('-f, --format <format>', 'Output format: json or a template such as {{.id}} or {{json .spec}}')
      .default('json')
      .argParser((format) => (format === 'json' ? format : { template: parseTemplate(format, 'json'), messageName })),
  );
}

/** Prints whole objects: as JSON, always a list; each as a text; or a line for each by a template. */
export function printInspection(
  out: TextSink,
  { pretty, format = 'json' }: InspectFlags,
  found: { readonly objects: readonly unknown[]; readonly pretty: () => readonly string[] },
): void {
  if (pretty === true) out.write(found.pretty().join('\n'));
  else if (format === 'json') printJson(out, found.objects);
  else printFields(out, format, found.objects);
}

/** A program that reads a field gets its exact value; a terminal gets it escaped. */
function printFields(out: TextSink, { template, messageName }: ObjectTemplate, objects: readonly unknown[]): void {
  const show = out.isTty ? escapeLine : String;
  const lines = objects.map((object) => renderTemplate(template, (path) => valueAt(object, messageName, path), show));
  const text = lines.map((line) => `${line}\n`).join('');
  if (out.isTty) out.write(text);
  else out.writeRaw(text);
}
