import type { Annotations } from '@skep/contracts';
import { type FileKind, TEMPLATE_DRIVER, validateFileAnnotations } from '@skep/objects';
import { invalidValue, type PathProblem } from './document-path.ts';
import type { Environment } from './values/container-value.ts';
import { present } from './values/parsed.ts';
import { choice, mapping, scalars, type Schema, text } from './schema.ts';

/** A document with `kind: Secret` or `kind: Config`. Its keys are those of one in a Compose file, with its name. */
export interface FileDocument {
  readonly kind: 'Secret' | 'Config';
  readonly name: string;
  readonly file?: string;
  readonly environment?: string;
  readonly content?: string;
  readonly template_driver?: string;
  readonly labels?: Readonly<Record<string, string | number | boolean>>;
}

/** JSON schema of a FileDocument. */
export const fileSchema: Schema = mapping(
  {
    kind: ['Kind of the document', choice('Secret', 'Config')],
    name: ['Name of the secret or config', text()],
    file: ['Read the content from a file', text('a path, relative to this file')],
    environment: ['Read the content from an environment variable', text('the name of an environment variable')],
    content: ['Inline content', text()],
    template_driver: ['Expand {{.Task.Slot}} and similar fields for each task', choice(TEMPLATE_DRIVER)],
    labels: ['Labels of the secret or config', scalars('a mapping of labels')],
  },
  ['kind', 'name'],
);

/** A secret or config that a document defines. */
export interface DesiredFile {
  readonly kind: FileKind;
  readonly annotations: Annotations;
  readonly templateDriver?: string;
  /** What it is to hold, or the path where that stands, relative to the document's own file. */
  readonly content: { readonly text: string } | { readonly path: string };
  /** The file that the document is in. */
  readonly documentFile: string;
}

/** Converts a document and reports its problems. Problem texts never include the content. */
export function toDesiredFile(
  document: FileDocument,
  environment: Environment,
  documentFile: string,
): { readonly desired: DesiredFile; readonly problems: readonly PathProblem[] } {
  const { kind, name, file, environment: variable, content, labels = {} } = document;
  const annotations = {
    name,
    labels: Object.fromEntries(Object.entries(labels).map(([label, given]) => [label, String(given)])),
  };
  const problems: PathProblem[] = validateFileAnnotations(annotations).map(({ path, given, expected }) => ({
    path: [path === 'annotations.name' ? 'name' : 'labels'],
    text: invalidValue(given, expected),
  }));
  const sources = [file, variable, content].filter((source) => source !== undefined);
  if (sources.length !== 1) {
    problems.push({
      path: ['name'],
      text: `found ${sources.length} sources. Set exactly one of file, environment or content.`,
    });
  }
  const value = variable === undefined ? content : environment[variable];
  if (variable !== undefined && value === undefined) {
    problems.push({
      path: ['environment'],
      text: `variable "${variable}" is not set. Set it, or name another variable.`,
    });
  }
  const desired = {
    kind: kind === 'Secret' ? 'secret' : 'config',
    annotations,
    documentFile,
    ...present('templateDriver', document.template_driver),
  } as const;
  return { desired: { ...desired, content: file === undefined ? { text: value ?? '' } : { path: file } }, problems };
}
