import { type Command, Option } from 'commander';
import { escapeLine } from '../../cli/escape.ts';
import type { Connection } from '../../client/connection.ts';
import { capitalise, printJson } from './format.ts';
import { valueAt } from './object-fields.ts';
import { parseTemplate, renderTemplate, type Template } from './template.ts';
import type { TextSink } from '../../cli/terminal.ts';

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
    new Option('-f, --format <format>', "Output format: json or a template with Skep's or Docker's fields")
      .default('json')
      .argParser((format) => (format === 'json' ? format : { template: parseTemplate(format, 'json'), messageName })),
  );
}

/** Prints whole objects: as JSON, always a list; each as a text; or a line for each by a template. */
export async function printInspection(
  out: TextSink,
  { pretty, format = 'json' }: InspectFlags,
  found: { readonly objects: readonly unknown[]; readonly pretty: () => readonly string[] },
  control: Connection['control'],
): Promise<void> {
  if (pretty === true) return out.write(found.pretty().join('\n'));
  if (format === 'json') return printJson(out, found.objects);
  // A program that reads a field gets its exact value; a terminal gets it escaped.
  const lines = await renderObjects(format, found.objects, control, out.isTty ? escapeLine : String);
  const text = lines.map((line) => `${line}\n`).join('');
  if (out.isTty) out.write(text);
  else out.writeRaw(text);
}

/** Skep's own fields come first. Docker's view of the objects is loaded only for a path that is not one of them. */
async function renderObjects(
  { template, messageName }: ObjectTemplate,
  objects: readonly unknown[],
  control: Connection['control'],
  show: (text: string) => string,
): Promise<readonly string[]> {
  const render = (otherwise?: (at: number, path: readonly string[]) => { readonly value: unknown } | undefined) =>
    objects.map((object, at) => {
      const lookUp = (path: readonly string[]): unknown => {
        try {
          return valueAt(object, messageName, path);
        } catch (error) {
          const found = otherwise?.(at, path);
          if (found === undefined) throw error;
          return found.value;
        }
      };
      return renderTemplate(template, lookUp, show);
    });
  try {
    return render();
  } catch (error) {
    const { asDockerObjects, findDockerField } = await import('./docker-fields.ts');
    const views = await asDockerObjects(control, messageName, objects);
    if (views === undefined) throw error;
    return render((at, path) => findDockerField(views[at], path));
  }
}
