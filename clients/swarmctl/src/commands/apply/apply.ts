import type { ReadServices, SourceFile, DesiredFile, DesiredService } from '@skep/compose';
import { readFile } from 'node:fs/promises';
import type { NetworkSpec, RegistryCredentials, Service, VolumeSpec } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { withFreshRead } from '../../client/conflict.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { STABLE_MS } from '../../wait/converge.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices, READ } from '../../client/listing.ts';
import { addImageFlags, type ImageFlags, readImageCredentials, resolveSpecImage } from '../../registry/image-flags.ts';
import { withKeptReplicas } from '../../spec/kept-replicas.ts';
import { addProgressFlags, repeatable } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type ProgressFlags, readProgressFlags, waitForAll, type WaitOptions } from '../../wait/wait.ts';
import { applyFiles, type ReadFile, readFiles } from './apply-files.ts';
import { applyObjects, networkMethods, volumeMethods } from './apply-objects.ts';

interface ApplyFlags extends ProgressFlags, ImageFlags {
  readonly file: readonly string[];
  readonly checkIndex?: string;
}

type Deed = 'created' | 'updated' | 'unchanged';

interface Applied {
  readonly service: Service;
  readonly deed: Deed;
}

/** `swarmctl apply` */
export function addApply(program: Command, terminal: Terminal): void {
  const command = program
    .command('apply')
    .description('Create or update services and their resources from YAML files')
    .addOption(repeatable('-f, --file <file>', 'YAML file to read, or - for stdin').makeOptionMandatory());
  command.option('--check-index <index>', 'Apply only if the cluster is unchanged since the plan with this index');
  addProgressFlags(command);
  addImageFlags(command);
  addHostFlag(command);
  command.addHelpText('after', EXAMPLES);
  command.action(async (flags: ApplyFlags) => {
    const waiting = readProgressFlags(flags);
    const checkIndex = readCheckIndex(flags);
    const desired = await readDesiredState(flags.file, terminal, 'apply');
    const files = await readFiles(desired.files, terminal);
    await withConnection(addressFor(command, terminal), (connection) =>
      applyDesiredState(connection, { desired, files, checkIndex, waiting, flags }, terminal),
    );
  });
}

/** All that is to be so, and how. */
interface Order {
  readonly desired: DesiredState;
  /** Those of `wanted`, with what they hold. */
  readonly files: readonly ReadFile[];
  readonly checkIndex?: number | undefined;
  readonly waiting: WaitOptions;
  readonly flags: ImageFlags;
  /** Removes services. It runs after the checks and before any other change, to free their ports and names. */
  readonly prune?: () => Promise<void>;
}

/** Applies the desired state and waits for it to converge. */
export async function applyDesiredState(connection: Connection, order: Order, terminal: Terminal): Promise<void> {
  const { desired, files, checkIndex, waiting, flags } = order;
  const { control } = connection;
  if (desired.services.length > 0) refuseModeChanges(desired.services, await servicesByName(connection));
  await order.prune?.();
  // First what services may name. It moves the store, so it is what the index is checked before.
  const isMoved = desired.networks.length + desired.volumes.length + files.length > 0;
  if (checkIndex !== undefined && isMoved) await control.planChanges({ changes: [], checkIndex }, READ);
  await applyObjects('network', desired.networks, networkMethods(control), terminal);
  await applyFiles(connection, files, terminal);
  // They may name secrets.
  await applyObjects('volume', desired.volumes, volumeMethods(control), terminal);
  if (isMoved && desired.services.length === 0) return;
  const applied = await applyAll(connection, { desired: desired.services, checkIndex, isMoved, flags }, terminal);
  const awaited = applied.map(({ service, deed }) => {
    return { service, stableMs: deed === 'unchanged' ? 0 : STABLE_MS, needsRollout: true };
  });
  await waitForAll(connection, awaited, waiting, terminal);
}

const EXAMPLES = `
A file contains one or more documents separated by "---". A service uses the keys of a Compose service, plus "name":

  name: web
  image: nginx:1.27
  ports: ["8080:80"]
  environment: { LEVEL: info }
  healthcheck: { test: wget -qO- localhost, interval: 5s }
  deploy:
    replicas: 3
    placement: { constraints: [node.role == worker] }
    resources: { limits: { cpus: 0.5, memory: 256m } }
    update_config: { order: start-first }

Services are applied after their dependencies (depends_on: { db: { condition: healthy } }).

"kind: Network" defines a network, using the keys of a Compose network:

  kind: Network
  name: front
  attachable: true
  driver_opts: { mtu: 1400 }
  ipam: { config: [{ subnet: 10.70.0.0/24 }] }

"kind: Volume" defines a cluster volume, using the flags of "volume create" as keys:

  kind: Volume
  name: data
  driver: csi.example.org
  required_bytes: 10g

"kind: Secret" or "kind: Config" defines a secret or config from a file, an environment variable or inline text:

  kind: Secret
  name: db-password
  file: ./password.txt          # or environment: VARIABLE, or content: TEXT

If any file is invalid, all problems are reported and nothing is changed.

Examples:
  swarmctl apply -f web.yaml
  swarmctl apply -f web.yaml -f api.yaml --detach
  swarmctl plan -f web.yaml; swarmctl apply -f web.yaml --check-index 4711
  generate-services | swarmctl apply -f -`;

/** The objects that a set of files defines. */
export interface DesiredState {
  readonly networks: readonly NetworkSpec[];
  readonly volumes: readonly VolumeSpec[];
  readonly files: readonly DesiredFile[];
  /** Each after those that it needs. */
  readonly services: readonly DesiredService[];
}

/** Reads the desired state from files. `verb` names the action in error messages. */
export async function readDesiredState(
  paths: readonly string[],
  terminal: Terminal,
  verb: Verb,
): Promise<DesiredState> {
  const files: SourceFile[] = [];
  for (const path of paths) files.push(await readSource(path, terminal, verb));
  // What reads documents takes a while to load, and other commands do without.
  const { readServiceFiles } = await import('@skep/compose');
  return toDesiredState(readServiceFiles(files, terminal.environment), verb);
}

type Verb = 'apply' | 'deploy' | 'plan';

/** Sorts the services by dependency. Throws CliError `usage` listing every problem. */
export async function toDesiredState(read: ReadServices, verb: Verb): Promise<DesiredState> {
  if (read.kind === 'problems')
    throw new CliError('usage', [...read.lines, nothingChanged(read.lines.length, verb)].join('\n'));
  const { orderByDependencies } = await import('@skep/compose');
  const order = orderByDependencies(read.services);
  if ('ordered' in order) {
    return { networks: read.networks, volumes: read.volumes, files: read.files, services: order.ordered };
  }
  const line = `depends_on: circular dependency (${order.circle.join(' needs ')}). Remove one of these dependencies.`;
  throw new CliError('usage', [line, nothingChanged(1, verb)].join('\n'));
}

/** The index that --check-index gives; undefined without it. */
export function readCheckIndex({ checkIndex }: { readonly checkIndex?: string }): number | undefined {
  if (checkIndex === undefined) return undefined;
  if (/^\d{1,15}$/.test(checkIndex)) return Number(checkIndex);
  throw new CliError(
    'usage',
    `Invalid value "${checkIndex}" for --check-index. Expected the index printed by "swarmctl plan".`,
  );
}

function nothingChanged(problemCount: number, verb: Verb): string {
  return `Cannot ${verb}: found ${problemCount === 1 ? '1 problem' : `${problemCount} problems`}. Nothing was changed.`;
}

export async function readSource(path: string, terminal: Terminal, verb: Verb): Promise<SourceFile> {
  if (path === '-') return { name: 'stdin', content: await terminal.readInput() };
  try {
    return { name: path, content: await readFile(path, 'utf8') };
  } catch (error) {
    throw new CliError('usage', `Cannot ${verb} "${path}": ${(error as Error).message}. Specify a readable file.`);
  }
}

async function applyAll(
  connection: Connection,
  order: {
    readonly desired: readonly DesiredService[];
    readonly checkIndex: number | undefined;
    /** By what was applied before the services. */
    readonly isMoved: boolean;
    readonly flags: ImageFlags;
  },
  terminal: Terminal,
): Promise<readonly Applied[]> {
  const { desired, checkIndex, flags } = order;
  const present = await servicesByName(connection);
  const counts: Record<Deed, number> = { created: 0, updated: 0, unchanged: 0 };
  const applied: Applied[] = [];
  try {
    for (const { spec } of desired) {
      const { name } = spec.annotations;
      // The first change moves the store itself; what follows rests on the versions that were listed.
      const isFirst = !order.isMoved && counts.created + counts.updated === 0;
      const check = checkIndex === undefined ? {} : { single: true, ...(isFirst ? { checkIndex } : {}) };
      const listed = present.get(name.toLowerCase());
      const pinned = await resolveSpecImage(spec, flags, { terminal, connection }, listed?.spec);
      const registryCredentials = await readImageCredentials(spec.task.container.image, flags, terminal);
      const done = await applyOne(connection, { spec: pinned, registryCredentials }, listed, check);
      printLine(terminal.out, `${name}: ${done.deed}`);
      counts[done.deed] += 1;
      applied.push(done);
    }
  } finally {
    printLine(terminal.out, `${counts.created} created, ${counts.updated} updated, ${counts.unchanged} unchanged`);
  }
  return applied;
}

async function servicesByName({ control }: Connection): Promise<ReadonlyMap<string, Service>> {
  const listed = await listServices(control);
  return new Map(listed.map(({ service }) => [service.spec.annotations.name.toLowerCase(), service]));
}

/** What the managers would refuse later, when other services have been changed already. */
function refuseModeChanges(desired: readonly DesiredService[], present: ReadonlyMap<string, Service>): void {
  const lines = desired.flatMap(({ spec, modePlace }) => {
    const before = present.get(spec.annotations.name.toLowerCase())?.spec.mode.kind;
    if (before === undefined || before === spec.mode.kind) return [];
    return [
      `${modePlace}: deploy.mode: cannot change the mode from ${before} to ${spec.mode.kind}. ` +
        'Keep the mode, or remove the service first.',
    ];
  });
  if (lines.length > 0) throw new CliError('usage', [...lines, nothingChanged(lines.length, 'apply')].join('\n'));
}

async function applyOne(
  { control }: Connection,
  desired: { readonly spec: DesiredService['spec']; readonly registryCredentials: RegistryCredentials | undefined },
  listed: Service | undefined,
  check: { readonly checkIndex?: number; readonly single?: boolean },
): Promise<Applied> {
  const { spec } = desired;
  const credentials =
    desired.registryCredentials === undefined ? {} : { registryCredentials: desired.registryCredentials };
  const ifUnchanged = check.checkIndex === undefined ? {} : { checkIndex: check.checkIndex };
  if (listed === undefined) {
    const created = await control.createService({ spec, ...credentials, ...ifUnchanged }, READ);
    return { service: created.service, deed: 'created' };
  }
  let read: Service | undefined = listed;
  const update = async (): Promise<Applied> => {
    const before = read ?? (await control.getService({ reference: listed.id }, READ)).service;
    read = undefined;
    // Not the file's to say: it counts the times that tasks were replaced by force.
    const { forceUpdate } = before.spec.task;
    const whole = {
      ...withKeptReplicas(spec, before.spec),
      annotations: { ...spec.annotations, name: before.spec.annotations.name },
      task: { ...spec.task, forceUpdate },
    };
    const versionIndex = before.meta.versionIndex;
    const request = { serviceId: before.id, versionIndex, spec: whole, ...credentials, ...ifUnchanged };
    const { service } = await control.updateService(request, READ);
    return { service, deed: service.meta.versionIndex === versionIndex ? 'unchanged' : 'updated' };
  };
  // Who has seen a plan does not want it made on anything else.
  return check.single === true ? update() : withFreshRead(update);
}
