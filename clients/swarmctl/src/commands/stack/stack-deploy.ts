import { readFileSync } from 'node:fs';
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
Services are named STACK_NAME and reach each other by NAME. Networks, volumes, secrets and configs get the same prefix
unless they are external or set their own name. Variables such as \${TAG:-latest} come from the current environment.
Redeploying changes only what differs. A service without deploy.replicas keeps its current number of replicas.

Examples:
  swarmctl stack deploy -c compose.yml shop
  TAG=1.8 swarmctl stack deploy -c compose.yml --prune --with-registry-auth shop`;

/** `swarmctl stack deploy` */
export function addStackDeploy(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('deploy')
    .alias('up')
    .description('Deploy or update a stack from a Compose file and wait for it to converge')
    .argument('<stack>', 'Stack name')
    .addOption(
      new Option('-c, --compose-file <file>', 'Compose file to read, or - for stdin')
        .argParser((file: string, before: readonly string[] | undefined) => [...(before ?? []), file])
        .makeOptionMandatory(),
    )
    .option('--prune', 'Remove services that are no longer in the file');
  addProgressFlags(command);
  addImageFlags(command);
  addHostFlag(command);
  command.addHelpText('after', EXAMPLES);
  command.action(async (stack: string, flags: DeployFlags) => {
    const waiting = readProgressFlags(flags);
    if (!/^[a-z0-9][\w-]*$/i.test(stack)) {
      throw new CliError('usage', `Invalid stack name "${stack}". Use only letters, digits, "-" and "_".`);
    }
    const desired = await readStack(stack, onlyFile(flags.composeFile), terminal);
    const files = await readFiles(desired.files, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const pruning = flags.prune === true ? { prune: () => prune(connection, stack, desired, terminal) } : {};
      await applyDesiredState(connection, { desired, files, waiting, flags, ...pruning }, terminal);
    });
  });
}

function onlyFile(given: readonly string[]): string {
  const [file = '', ...others] = new Set(given);
  if (others.length === 0) return file;
  const flags = [file, ...others].map((name) => `-c ${name}`).join(' ');
  throw new CliError(
    'usage',
    `Cannot deploy multiple Compose files (${flags}). Nothing was changed. ` +
      'Merge them with "docker compose config", and specify -c (--compose-file) once.',
  );
}

async function readStack(stack: string, file: string, terminal: Terminal): Promise<DesiredState> {
  const source = await readSource(file, terminal, 'deploy');
  const { readStackFile } = await import('@skep/compose');
  const read = readStackFile([{ name: source.name, bytes: Buffer.from(source.content) }], {
    stack,
    environment: terminal.environment,
    readBytes: (beside) => readFileSync(beside),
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
