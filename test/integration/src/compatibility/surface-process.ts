// Prints the surface of a built checkout. Usage: surface-process.ts CHECKOUT
// It loads that checkout's modules and patches their libraries, so it needs a process of its own.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import util, { type ParseArgsConfig } from 'node:util';
import type { Command } from 'commander';
import protobuf from 'protobufjs';

const checkout = path.resolve(process.argv[2] ?? '.');

async function load<T>(file: string): Promise<T> {
  return (await import(path.join(checkout, file))) as T;
}

function* protoLines(parent: protobuf.NamespaceBase): Generator<string> {
  for (const item of parent.nestedArray) {
    const name = item.fullName.slice(1);
    if (item instanceof protobuf.Service) {
      for (const method of item.methodsArray) {
        const request = `${method.requestStream ? 'stream ' : ''}${method.requestType}`;
        const response = `${method.responseStream ? 'stream ' : ''}${method.responseType}`;
        yield `rpc ${name}.${method.name}(${request}) returns (${response})`;
      }
    } else if (item instanceof protobuf.Enum) {
      for (const [value, number] of Object.entries(item.values)) yield `enum ${name}.${value} = ${number}`;
    } else if (item instanceof protobuf.Type) {
      for (const field of item.fieldsArray) yield `field ${name}.${field.name} = ${field.id} ${fieldType(field)}`;
    }
    if (item instanceof protobuf.Namespace) yield* protoLines(item);
  }
}

function fieldType(field: protobuf.Field): string {
  if (field instanceof protobuf.MapField) return `map<${field.keyType}, ${field.type}>`;
  if (field.repeated) return `repeated ${field.type}`;
  return field.partOf === null ? field.type : `${field.type} in oneof ${field.partOf.name}`;
}

function grpcApi(): Iterable<string> {
  const root = new protobuf.Root();
  const folder = path.join(checkout, 'proto/skep/v1');
  for (const file of readdirSync(folder)) {
    protobuf.parse(readFileSync(path.join(folder, file), 'utf8'), root, { keepCase: true });
  }
  return protoLines(root);
}

function* commandLines(command: Command, name: string): Generator<string> {
  yield `command ${name}`;
  for (const alias of command.aliases()) yield `alias ${name} = ${alias}`;
  for (const [index, argument] of command.registeredArguments.entries()) {
    yield `argument ${name} #${index + 1}`;
    if (!argument.required) yield `argument ${name} #${index + 1} is optional`;
    if (argument.variadic) yield `argument ${name} #${index + 1} repeats`;
    for (const choice of argument.argChoices ?? []) yield `argument ${name} #${index + 1} accepts ${choice}`;
  }
  for (const option of command.options) {
    const flag = `flag ${name} ${option.long ?? option.short}`;
    if (option.required) yield `${flag} <value>`;
    else yield option.optional ? `${flag} [value]` : flag;
    if (option.short !== undefined) yield `${flag} = ${option.short}`;
    for (const choice of option.argChoices ?? []) yield `${flag} accepts ${choice}`;
  }
  for (const child of command.commands) yield* commandLines(child, `${name} ${child.name()}`);
}

/** `swarmctl completion` loads every command. The tree is taken just before it would run. */
async function swarmctlCommands(): Promise<string[]> {
  const commander = await load<{ Command: typeof Command }>('node_modules/commander/index.js');
  const lines: string[] = [];
  commander.Command.prototype.parseAsync = async function (this: Command) {
    lines.push(...commandLines(this, 'swarmctl'));
    return this;
  };
  process.argv = [process.execPath, 'swarmctl', 'completion', 'bash'];
  await load('clients/swarmctl/dist/main.js');
  return lines;
}

/** The flags that `parse` passes to Node's parseArgs. */
async function flagsParsedBy(program: string, parse: () => unknown): Promise<string[]> {
  const lines: string[] = [];
  const { parseArgs } = util;
  const recording = (config: ParseArgsConfig): unknown => {
    for (const [name, { type, short }] of Object.entries(config.options ?? {})) {
      lines.push(`flag ${program} --${name}${type === 'string' ? ' <value>' : ''}`);
      if (short !== undefined) lines.push(`flag ${program} --${name} = -${short}`);
    }
    return parseArgs(config);
  };
  Object.assign(util, { parseArgs: recording });
  syncBuiltinESMExports();
  await parse();
  Object.assign(util, { parseArgs });
  syncBuiltinESMExports();
  return lines;
}

async function daemonSettings(kind: 'manager' | 'worker'): Promise<string[]> {
  type Settings = { parseSettings(argv: string[], environment: object): unknown };
  const settings = await load<Settings>(`services/${kind}/dist/settings.js`);
  const variables: string[] = [];
  const environment = new Proxy({}, { get: (_, name) => void variables.push(`variable skep-${kind} ${String(name)}`) });
  return [...(await flagsParsedBy(`skep-${kind}`, () => settings.parseSettings([], environment))), ...variables];
}

/** skep-inspect has no table of its commands but its help. */
async function inspectCommands(): Promise<string[]> {
  let help = '';
  const write = process.stdout.write.bind(process.stdout);
  process.stdout.write = (text) => (help += String(text)) !== '';
  process.argv = [process.execPath, 'skep-inspect', '--help'];
  const flags = await flagsParsedBy('skep-inspect', () => load('clients/skep-inspect/dist/main.js'));
  process.stdout.write = write;
  const names = /^Commands:\n(.*?)\n\n/ms.exec(help)?.[1]?.match(/(?<=^ {2})[a-z-]+/gm) ?? [];
  return [...flags, ...names.map((name) => `command skep-inspect ${name}`)];
}

interface Schema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
}

function* schemaLines(schema: Schema, key: string): Generator<string> {
  for (const type of [schema.type ?? []].flat()) yield `yaml ${key}: ${type}`;
  for (const value of schema.enum ?? []) yield `yaml ${key} accepts ${String(value)}`;
  for (const [name, child] of Object.entries(schema.properties ?? {})) yield* schemaLines(child, `${key}.${name}`);
  if (typeof schema.additionalProperties === 'object') yield* schemaLines(schema.additionalProperties, `${key}.*`);
  if (schema.items !== undefined) yield* schemaLines(schema.items, `${key}[]`);
}

async function documentKeys(): Promise<string[]> {
  const files = { service: 'schema', network: 'document', volume: 'document', file: 'document' };
  const lines: string[] = [];
  for (const [kind, suffix] of Object.entries(files)) {
    const exported = await load<Record<string, Schema>>(`libs/compose/dist/${kind}-${suffix}.js`);
    lines.push(...schemaLines(exported[`${kind}Schema`] ?? {}, kind));
  }
  return lines;
}

/** Keys of the Compose specification that are in no schema: each is tried in a stack file. */
const STACK_KEYS = 'version name networks volumes secrets configs include x-any'.split(' ');
const STACK_SERVICE_KEYS = `annotations attach build cgroup cgroup_parent container_name develop domainname env_file
  expose extends external_links ipc links mac_address pid platform profiles pull_policy restart runtime scale
  userns_mode uts volumes_from x-any`.split(/\s+/);

async function stackKeys(): Promise<string[]> {
  type Compose = { readStackFile(file: object, options: object): { readonly kind: string } };
  const compose = await load<Compose>('libs/compose/dist/index.js');
  const readBytes = (): Uint8Array => new Uint8Array();
  const options = { stack: 'stack', environment: {}, directory: '/', readText: () => '', readBytes };
  const accepts = (top: object, service: object): boolean => {
    const content = JSON.stringify({ ...top, services: { web: { image: 'web', ...service } } });
    // The first release takes one file as text. Later ones take a list of files as bytes.
    const name = 'stack.yaml';
    const files = Object.assign([{ name, bytes: Buffer.from(content) }], { name, content });
    return compose.readStackFile(files, options).kind !== 'problems';
  };
  return [
    ...STACK_KEYS.filter((key) => accepts({ [key]: {} }, {})).map((key) => `yaml stack.${key}`),
    ...STACK_SERVICE_KEYS.filter((key) => accepts({}, { [key]: key === 'profiles' ? [] : 'x' })).map(
      (key) => `yaml stack.services.*.${key}`,
    ),
  ];
}

/** A stand-in for any collaborator: the metrics only read theirs when they are scraped. */
function anything(): object {
  return new Proxy(() => undefined, { get: anything, apply: anything });
}

async function metrics(kind: 'manager' | 'worker'): Promise<string[]> {
  type Metric = { readonly name: string; readonly type: string; readonly labelNames: readonly string[] };
  type Registry = { getMetricsAsArray(): Metric[] };
  type Followers = { follow?(...sources: object[]): unknown; followDisk?(source: object): unknown };
  type Metrics = new (registry: Registry, clock: object) => Followers;
  const prometheus = await load<{ createMetricsRegistry(kind: string): Registry }>(
    'libs/adapters/prometheus/dist/index.js',
  );
  const registry = prometheus.createMetricsRegistry(kind);
  // The first three releases have the manager's in `telemetry` too.
  const folder = existsSync(path.join(checkout, `services/${kind}/src/telemetry/${kind}-metrics.ts`))
    ? 'telemetry'
    : 'monitoring/metrics';
  const exported = await load<Record<string, Metrics>>(`services/${kind}/dist/${folder}/${kind}-metrics.js`);
  const Series = exported[kind === 'manager' ? 'ManagerMetrics' : 'WorkerMetrics'] as Metrics;
  const series = new Series(registry, anything());
  series.followDisk?.(anything());
  series.follow?.(anything(), anything());
  return registry
    .getMetricsAsArray()
    .flatMap(({ name, type, labelNames }) => [
      `metric skep-${kind} ${name} ${type}`,
      ...labelNames.map((label) => `label skep-${kind} ${name} ${label}`),
    ]);
}

const lines = [
  ...grpcApi(),
  ...(await swarmctlCommands()),
  ...(await inspectCommands()),
  ...(await daemonSettings('manager')),
  ...(await daemonSettings('worker')),
  ...(await documentKeys()),
  ...(await stackKeys()),
  ...(await metrics('manager')),
  ...(await metrics('worker')),
];
process.stdout.write(`${[...new Set(lines)].sort().join('\n')}\n`);
