import { readFileSync } from 'node:fs';
import path from 'node:path';
import { type Command, Option } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices, READ } from '../../client/listing.ts';
import { addImageFlags, type ImageFlags } from '../../registry/image-flags.ts';
import { addProgressFlags } from '../../spec/service-flags.ts';
import { stackOf } from '../../client/stack-members.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type ProgressFlags, readProgressFlags } from '../../wait/wait.ts';
import { applyDesiredState, readSource, toDesiredState, type DesiredState } from '../apply/apply.ts';
import { readFiles } from '../apply/apply-files.ts';

interface DeployFlags extends ProgressFlags, ImageFlags {
  readonly composeFile: readonly string[];
  readonly prune?: boolean;
}

const EXAMPLES = `
Services are called STACK_NAME, and reach each other by NAME. So are networks, volumes, secrets and configs, unless the
file says "external" or has a name of its own for them. Variables (\${TAG:-latest}) are those that are set here.
Deployed again, only what differs is changed. A service without deploy.replicas keeps its number of replicas.

Examples:
  swarmctl stack deploy -c compose.yml shop
  TAG=1.8 swarmctl stack deploy -c compose.yml --prune --with-registry-auth shop`;

/** `swarmctl stack deploy` */
export function addStackDeploy(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('deploy')
    .alias('up')
    .description('create and change services and what they need as a Compose file says, and wait until they run')
    .argument('<stack>', 'name of the stack')
    .addOption(
      new Option('-c, --compose-file <file>', 'file to read, - for the standard input')
        .argParser((file: string, before: readonly string[] | undefined) => [...(before ?? []), file])
        .makeOptionMandatory(),
    )
    .option('--prune', 'remove services of the stack that are not in the file');
  addProgressFlags(command);
  addImageFlags(command);
  addHostFlag(command);
  command.addHelpText('after', EXAMPLES);
  command.action(async (stack: string, flags: DeployFlags) => {
    const waiting = readProgressFlags(flags);
    if (!/^[a-z0-9][\w-]*$/i.test(stack)) {
      throw new CliError('usage', `Cannot use "${stack}" as a stack: wanted a name of letters, digits, "-" and "_".`);
    }
    const wanted = await readStack(stack, onlyFile(flags.composeFile), terminal);
    const files = await readFiles(wanted.files, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const pruning = flags.prune === true ? { prune: () => prune(connection, stack, wanted, terminal) } : {};
      await applyDesiredState(connection, { wanted, files, waiting, flags, ...pruning }, terminal);
    });
  });
}

function onlyFile(given: readonly string[]): string {
  const [file = '', ...others] = new Set(given);
  if (others.length === 0) return file;
  const flags = [file, ...others].map((name) => `-c ${name}`).join(' ');
  throw new CliError(
    'usage',
    `Cannot deploy several Compose files (${flags}); nothing was changed. ` +
      'Merge them with "docker compose config", and give -c (--compose-file) once.',
  );
}

async function readStack(stack: string, file: string, terminal: Terminal): Promise<DesiredState> {
  const source = await readSource(file, terminal, 'deploy');
  const { readStackFile } = await import('@skep/compose');
  const read = readStackFile(source, {
    stack,
    environment: terminal.environment,
    directory: path.resolve(file === '-' ? '.' : path.dirname(file)),
    readText: (beside) => readFileSync(beside, 'utf8'),
  });
  if (read.kind === 'services') for (const warning of read.warnings) printLine(terminal.err, `warning: ${warning}`);
  return toDesiredState(read, 'deploy');
}

async function prune(
  { control }: Connection,
  stack: string,
  { services }: DesiredState,
  terminal: Terminal,
): Promise<void> {
  const kept = new Set(services.map(({ spec }) => spec.annotations.name.toLowerCase()));
  for (const { service } of await listServices(control)) {
    const { name } = service.spec.annotations;
    if (stackOf(service) !== stack || kept.has(name.toLowerCase())) continue;
    await control.removeService({ reference: service.id }, READ);
    printLine(terminal.out, `${name}: removed`);
  }
}
