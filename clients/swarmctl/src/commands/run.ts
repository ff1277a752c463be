import { present } from '@skep/compose/values';
import { ATTACHED_RUN_LABEL, emptyServiceSpec } from '@skep/objects';
import { withoutRerunAdvice } from '@skep/orchestration';
import type { Service, ServiceSpec } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError, ContainerExited } from '../cli/cli-error.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { createService, readEnvFiles } from '../client/creation.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { checkTerminal, type InteractiveFlags } from '../client/interactive.ts';
import { READ } from '../client/listing.ts';
import { EXIT_INTERRUPTED, runAttached } from '../wait/attached-run.ts';
import { OneOffRun } from '../wait/one-off-run.ts';
import { addImageFlags, type ImageFlags, readImageCredentials, resolveSpecImage } from '../registry/image-flags.ts';
import { FlagReader } from '../spec/flag-reader.ts';
import { ineffectiveServiceFlags } from '../spec/ineffective-flags.ts';
import { generateServiceName } from '../spec/generated-name.ts';
import { changeServiceSpec } from '../spec/service-changes.ts';
import { addServiceFlags, repeatable } from '../spec/service-flags.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';
import { givenLastingFlags, hideLastingFlags } from '../spec/one-off-flags.ts';

interface RunFlags extends ImageFlags, InteractiveFlags {
  readonly name?: string;
  readonly envFile?: readonly string[];
  readonly detach?: boolean;
  readonly keep?: boolean;
  readonly removeAfter?: string;
}

/** Long enough to look at what a detached container printed, and how it ended. */
const REMOVE_AFTER_MS = 60 * 60 * 1000;

const EXAMPLES = `
The command shows the container's output and exits with its exit code, or with 1 if the container never ran. The service
created for it is removed when the container exits, on Ctrl-C or on SIGTERM; with --detach, an hour after it exits. A
failed container is not restarted unless you set --restart-condition on-failure.

Examples:
  swarmctl run alpine:3 sh -c 'df -h / && exit 3'
  swarmctl run -it --network back alpine:3 sh
  swarmctl run --constraint node.hostname==db-1 --mount type=volume,source=data,target=/data tools:2 check /data
  swarmctl run --detach --name migrate --network back migrate:9`;

/** `swarmctl run` */
export function addRun(program: Command, terminal: Terminal): void {
  const command = program
    .command('run')
    .description('Run a one-off container in the cluster and show its output')
    .usage('[flags] IMAGE [COMMAND] [ARG...]')
    .argument('<image>', 'Image to run')
    .argument('[args...]', "Override the image's default command and arguments")
    .option('--name <name>', 'Name of the service created for the container (default: generated)')
    .option('-d, --detach', 'Print the service name and exit without waiting')
    .option('-i, --interactive', 'Pass standard input to the container; with -t, give it this terminal')
    .option('--remove-after <duration>', 'With --detach, remove the service this long after it finishes (default 1h)')
    .option('--keep', 'Keep the service and its container after it exits')
    .option('--rm', 'Remove the service and its container after it exits (default)');
  // What follows the image belongs to the container, flags included.
  command.passThroughOptions();
  addServiceFlags(command, 'create');
  hideLastingFlags(command);
  addImageFlags(command);
  command.addOption(repeatable('--env-file <path>', 'Read environment variables from a file'));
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
    const changed = withAttachedMark(changeServiceSpec(oneOff, reader, outside), flags);
    const spec = flags.interactive === true ? asInteractive(changed, flags, terminal) : changed;
    warn(terminal, ...givenLastingFlags(command), ...ineffectiveServiceFlags(base, reader, outside));
    const registryCredentials = await readImageCredentials(image, flags, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const pinned = await resolveSpecImage(spec, flags, { terminal, connection });
      const request = { spec: pinned, ...present('registryCredentials', registryCredentials) };
      const service = await createService(connection, request, flags.name === undefined, terminal);
      if (flags.detach === true) printLine(terminal.out, service.spec.annotations.name);
      else await follow(connection, service, flags, terminal);
    });
  });
}

/** What nobody waits for goes by itself, unless it is to be kept; whoever waits removes it. */
function removeAfterMs(flags: FlagReader): number | undefined {
  const given = flags.durationMs('remove-after');
  if (flags.switch('detach') !== true || flags.switch('keep') === true) {
    if (given === undefined) return undefined;
    throw new CliError(
      'usage',
      '--remove-after requires --detach and conflicts with --keep. Use it with --detach only.',
    );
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

function withAttachedMark(spec: ServiceSpec, { detach, keep }: RunFlags): ServiceSpec {
  if (detach === true || keep === true) return spec;
  const labels = { ...spec.annotations.labels, [ATTACHED_RUN_LABEL]: 'true' };
  return { ...spec, annotations: { ...spec.annotations, labels } };
}

function asInteractive(spec: ServiceSpec, flags: RunFlags, terminal: Terminal): ServiceSpec {
  if (flags.detach === true || spec.task.restart?.condition !== 'none') {
    throw new CliError('usage', '--interactive conflicts with --detach and --restart-condition. Remove one of them.');
  }
  checkTerminal(flags, terminal.raw());
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, openStdin: true, awaitAttach: true } } };
}

async function follow(connection: Connection, service: Service, flags: RunFlags, terminal: Terminal): Promise<void> {
  const { id: serviceId, spec } = service;
  const withValidAdvice = (text: string): string => (flags.keep === true ? text : withoutRerunAdvice(text, spec));
  terminal.endOnBrokenPipe?.('fail');
  const exitCode = await terminal.interruptible(async (interrupted) => {
    try {
      if (flags.interactive === true) return await runAttached(connection, serviceId, { flags, terminal }, interrupted);
      const end = await new OneOffRun(connection, serviceId, terminal).follow(interrupted);
      if (end?.stopNotice !== undefined) warn(terminal, withValidAdvice(end.stopNotice));
      return end?.exitCode;
    } catch (error) {
      if (flags.keep === true || !(error instanceof CliError)) throw error;
      throw new CliError(error.code, withValidAdvice(error.message), { cause: error.cause });
    } finally {
      if (flags.keep !== true) await connection.control.removeService({ reference: serviceId }, READ);
    }
  });
  const code = exitCode ?? EXIT_INTERRUPTED;
  if (code !== 0) throw new ContainerExited(code);
}
