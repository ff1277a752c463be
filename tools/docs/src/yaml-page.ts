import { fileSchema, networkSchema, serviceSchema, volumeSchema } from '@skep/compose';
import { code, page, prose, table } from './markdown.ts';

/** The keywords of the JSON schemas that the page shows. */
export interface Schema {
  readonly description?: string;
  readonly expected?: string;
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

A [Compose file](../guides/stacks.md) uses the same keys for its services, without \`kind\` and \`name\`, and also
accepts \`env_file\`.`;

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
  ]);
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

function valueOf({ enum: choices, expected = '', items }: Schema): string {
  if (choices !== undefined) return choices.map(code).join(', ');
  // An item that has both a short and a long form describes them itself.
  const hasForms = items?.properties !== undefined && items.expected !== 'a mapping';
  return prose(hasForms ? `${expected}, each ${items.expected}` : expected);
}
