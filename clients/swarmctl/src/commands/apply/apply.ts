import type { ReadServices, SourceBytes, DesiredFile } from '@skep/compose';
import { applyDesiredState, type DesiredState } from '@skep/deploy';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { readSource } from '../../client/source-files.ts';
import { addImageFlags, type ImageFlags } from '../../registry/image-flags.ts';
import { addProgressFlags, repeatable } from '../../spec/service-flags.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { type ProgressFlags, readProgressFlags } from '../../wait/wait.ts';
import { readFiles } from './apply-files.ts';
import {
  imageResolver,
  nothingChanged,
  printStep,
  rethrowProblems,
  type Verb,
  waitForApplied,
} from './deploy-shell.ts';

interface ApplyFlags extends ProgressFlags, ImageFlags {
  readonly file: readonly string[];
  readonly checkIndex?: string;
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
    const { files, problems } = await readFiles(desired.files, terminal);
    if (problems.length > 0) throw new CliError('usage', problems.map(({ message }) => message).join('\n'));
    await withConnection(addressFor(command, terminal), async (connection) => {
      const options = {
        checkIndex,
        onStep: printStep(terminal),
        resolveImage: imageResolver(connection, flags, terminal),
      };
      const applied = await applyDesiredState(connection.control, { ...desired, files }, options).catch(
        rethrowProblems('apply'),
      );
      await waitForApplied(connection, applied, waiting, terminal);
    });
  });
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

/** The objects that a set of files defines, before the content of secrets and configs is read. */
export type DefinedState = Omit<DesiredState, 'files'> & { readonly files: readonly DesiredFile[] };

/** Reads the desired state from files. `verb` names the action in error messages. */
export async function readDesiredState(
  paths: readonly string[],
  terminal: Terminal,
  verb: Verb,
): Promise<DefinedState> {
  const files: SourceBytes[] = [];
  for (const path of paths) files.push(await readSource(path, terminal, verb));
  // What reads documents takes a while to load, and other commands do without.
  const { readServiceFiles } = await import('@skep/compose');
  const read = readServiceFiles(files, terminal.environment);
  if (read.kind === 'services') warn(terminal, ...read.warnings);
  return toDesiredState(read, verb);
}

/** Sorts the services by dependency. Throws CliError `usage` listing every problem. */
export async function toDesiredState(read: ReadServices, verb: Verb): Promise<DefinedState> {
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
