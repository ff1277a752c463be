import { present } from '@skep/compose/values';
import { emptyServiceSpec } from '@skep/objects';
import type { ServiceSpec } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError, ContainerExited } from '../cli/cli-error.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { createService, readEnvFiles } from '../client/creation.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { READ } from '../client/listing.ts';
import { OneOffRun } from '../wait/one-off-run.ts';
import { addImageFlags, type ImageFlags, readImageCredentials, resolveSpecImage } from '../registry/image-flags.ts';
import { FlagReader } from '../spec/flag-reader.ts';
import { ineffectiveServiceFlags } from '../spec/ineffective-flags.ts';
import { generateServiceName } from '../spec/generated-name.ts';
import { changeServiceSpec } from '../spec/service-changes.ts';
import { addServiceFlags, repeatable } from '../spec/service-flags.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';

interface RunFlags extends ImageFlags {
  readonly name?: string;
  readonly envFile?: readonly string[];
  readonly detach?: boolean;
  readonly keep?: boolean;
  readonly removeAfter?: string;
}

/** As a shell reports a command that Ctrl-C has ended. */
const EXIT_INTERRUPTED = 130;
/** Long enough to look at what a detached container printed, and how it ended. */
const REMOVE_AFTER_MS = 60 * 60 * 1000;

const EXAMPLES = `
The command prints what the container prints and ends with its exit code; 1 when it never came to run. The service that
is made for it is removed after its end, and on Ctrl-C; with --detach an hour after its end. Unless --restart-condition
on-failure is given, a container that fails is not tried again.

Examples:
  swarmctl run alpine:3 sh -c 'df -h / && exit 3'
  swarmctl run --constraint node.hostname==db-1 --mount type=volume,source=data,target=/data tools:2 check /data
  swarmctl run --detach --name migrate --network back migrate:9`;

/** `swarmctl run` */
export function addRun(program: Command, terminal: Terminal): void {
  const command = program
    .command('run')
    .description('run a container once somewhere in the cluster, and show what it prints')
    .usage('[flags] IMAGE [COMMAND] [ARG...]')
    .argument('<image>', 'image to run')
    .argument('[args...]', "command and arguments in place of the image's own")
    .option('--name <name>', 'name of the service that is made for it (default: one is made up)')
    .option('-d, --detach', 'print its name and do not wait')
    .option('--remove-after <duration>', 'with --detach: how long after its end it is removed (default 1h)')
    .option('--keep', 'keep the service and its container when it has ended')
    .option('--rm', 'remove them when it has ended (default)');
  // What follows the image belongs to the container, flags included.
  command.passThroughOptions();
  addServiceFlags(command, 'create');
  addImageFlags(command);
  command.addOption(repeatable('--env-file <path>', 'file of NAME=VALUE lines'));
  addHostFlag(command, 'short-only');
  command.addHelpText('after', EXAMPLES);
  command.action(async (image: string, args: readonly string[], flags: RunFlags) => {
    const reader = new FlagReader({ ...flags }, 'create');
    const base = emptyServiceSpec(flags.name ?? generateServiceName(), image);
    const oneOff = { ...asOneOff(base, args), ...present('removeAfterMs', removeAfterMs(reader)) };
    const outside = {
      environment: terminal.environment,
      envFileLines: await readEnvFiles(flags.envFile ?? []),
      networkIds: new Map<string, string>(),
    };
    const spec = changeServiceSpec(oneOff, reader, outside);
    warn(terminal, ...ineffectiveServiceFlags(base, reader, outside));
    const registryCredentials = await readImageCredentials(image, flags, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const pinned = await resolveSpecImage(spec, flags, { terminal, connection });
      const request = { spec: pinned, ...present('registryCredentials', registryCredentials) };
      const service = await createService(connection, request, flags.name === undefined);
      if (flags.detach === true) printLine(terminal.out, service.spec.annotations.name);
      else await follow(connection, service.id, flags, terminal);
    });
  });
}

/** What nobody waits for goes by itself, unless it is to be kept; whoever waits removes it. */
function removeAfterMs(flags: FlagReader): number | undefined {
  const given = flags.durationMs('remove-after');
  if (flags.switch('detach') !== true || flags.switch('keep') === true) {
    if (given === undefined) return undefined;
    throw new CliError('usage', 'Cannot use --remove-after here: wanted it with --detach, and without --keep.');
  }
  return given ?? REMOVE_AFTER_MS;
}

function asOneOff(spec: ServiceSpec, args: readonly string[]): ServiceSpec {
  return {
    ...spec,
    mode: { kind: 'replicated-job', totalCompletions: 1, maxConcurrent: 1 },
    task: {
      ...spec.task,
      container: { ...spec.task.container, args },
      restart: { condition: 'none', maxAttempts: 0, windowMs: 0 },
    },
  };
}

async function follow(
  connection: Connection,
  serviceId: string,
  { keep }: RunFlags,
  terminal: Terminal,
): Promise<void> {
  const exitCode = await terminal.interruptible(async (interrupted) => {
    const run = new OneOffRun(connection, serviceId, terminal);
    try {
      return await run.follow(interrupted);
    } finally {
      if (keep !== true) await connection.control.removeService({ reference: serviceId }, READ);
    }
  });
  const code = exitCode ?? EXIT_INTERRUPTED;
  if (code !== 0) throw new ContainerExited(code);
}
