import { fileSchema, networkSchema, SECTION_SCHEMAS, serviceSchema, stackSchema, volumeSchema } from '@skep/compose';
import { code, page, prose, table } from './markdown.ts';

/** The keywords of the JSON schemas that the page shows. */
export interface Schema {
  readonly description?: string;
  readonly expected?: string;
  readonly support?: 'accepted' | 'ignored' | 'refused';
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
}

const INTRODUCTION = `\`swarmctl apply\` and \`swarmctl plan\` read YAML files with one object in each document.
The key \`kind\` selects the type of object.
In a key's path, \`[]\` is a list item and \`NAME\` is a name that you choose. A nested key that is marked as
required is needed only if its parent is present.

A [Compose file](../guides/stacks.md) uses the same keys for its services, without \`kind\` and \`name\`.
[Compose files](#compose-files) lists the differences.`;

const COMPOSE = `A Compose file accepts the keys above for its services, networks, secrets and configs, and the keys
below. Together they cover the Compose specification. An accepted key makes no difference. An ignored key gives a
warning, and a refused or unknown key gives an error, each with file and line. Keys that start with \`x-\` are
extensions, except where they are names. Write Skep's own keys in that form, so that Compose accepts the file too.`;

/** Every key of every kind of document, from the schemas that validate them. */
export function yamlPage(): string {
  const kinds = {
    Service: serviceSchema,
    Network: networkSchema,
    Volume: volumeSchema,
    'Secret and Config': fileSchema,
  };
  return page('YAML keys', 'libs/compose', [
    INTRODUCTION,
    ...Object.entries(kinds).flatMap(([kind, schema]) => [
      `## ${kind}`,
      table(['Key', 'Value', 'Description'], keyRows(schema, '')),
    ]),
    '## Compose files',
    COMPOSE,
    table(['Key', 'Value', 'Description'], composeRows()),
  ]);
}

/** The rows of the Compose schemas that the tables of `apply` documents do not have. */
function composeRows(): readonly (readonly string[])[] {
  const shared: Readonly<Record<string, Schema>> = {
    services: serviceSchema,
    networks: networkSchema,
    secrets: fileSchema,
    configs: fileSchema,
  };
  return [
    ...keyRows(stackSchema, ''),
    ...Object.entries(SECTION_SCHEMAS).flatMap(([section, schema]) => {
      const path = `${section}.NAME`;
      const listed = new Set(keyRows(shared[section] ?? {}, path).map(String));
      return keyRows(schema, path).filter((row) => !listed.has(String(row)));
    }),
  ];
}

/** One row for each key below `path`, depth first. */
export function keyRows(schema: Schema, path: string): readonly (readonly string[])[] {
  const { properties = {}, required = [], items, additionalProperties: entries } = schema;
  return [
    ...Object.entries(properties).flatMap(([key, child]) => {
      const childPath = path === '' ? key : `${path}.${key}`;
      const name = `${code(childPath)}${required.includes(key) ? ' (required)' : ''}`;
      return [[name, valueOf(child), prose(child.description ?? '')], ...keyRows(child, childPath)];
    }),
    ...(items === undefined ? [] : keyRows(items, `${path}[]`)),
    ...(typeof entries === 'object' ? keyRows(entries, `${path}.NAME`) : []),
  ];
}

function valueOf({ enum: choices, expected = '', items, support }: Schema): string {
  if (support !== undefined) return `**${support}**`;
  if (choices !== undefined) return choices.map(code).join(', ');
  // An item that has both a short and a long form describes them itself.
  const hasForms = items?.properties !== undefined && items.expected !== 'a mapping';
  return prose(hasForms ? `${expected}, each ${items.expected}` : expected);
}
