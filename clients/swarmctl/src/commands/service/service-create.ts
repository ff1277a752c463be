import { present } from '@skep/compose/values';
import { emptyServiceSpec } from '@skep/objects';
import { type Command, Option } from 'commander';
import type { ServiceSpec } from '@skep/contracts';
import { withConnection } from '../../client/connection.ts';
import { createService, readEnvFiles } from '../../client/creation.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { addImageFlags, type ImageFlags, readImageCredentials, resolveSpecImage } from '../../registry/image-flags.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { ineffectiveServiceFlags } from '../../spec/ineffective-flags.ts';
import { generateServiceName } from '../../spec/generated-name.ts';
import { changeServiceSpec } from '../../spec/service-changes.ts';
import { addJobFlags, addProgressFlags, addServiceFlags, repeatable } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type ProgressFlags, readProgressFlags, waitUnlessDetached } from '../../wait/wait.ts';

interface CreateFlags extends ProgressFlags, ImageFlags {
  readonly name?: string;
  readonly envFile?: readonly string[];
}

/** `swarmctl service create` */
export function addServiceCreate(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('create')
    .description('Create a service and wait for it to converge')
    .usage('[flags] IMAGE [COMMAND] [ARG...]')
    .argument('<image>', 'Image to run')
    .argument('[args...]', "Override the image's default command and arguments")
    .option('--name <name>', 'Service name (default: generated)')
    .addOption(
      new Option(
        '--mode <mode>',
        'Service mode: replicated, global, replicated-job or global-job (default replicated)',
      ),
    )
    .addOption(new Option('--replicas <n>', 'Number of tasks, or of completions for a job (default 1)'));
  // What follows the image belongs to the container, flags included.
  command.passThroughOptions();
  addProgressFlags(command);
  addServiceFlags(command, 'create');
  addImageFlags(command);
  addJobFlags(command, 'create');
  command.addOption(repeatable('--env-file <path>', 'Read environment variables from a file'));
  addHostFlag(command, 'short-only');
  command.addHelpText('after', EXAMPLES);
  command.action(async (image: string, args: readonly string[], flags: CreateFlags) => {
    const waiting = readProgressFlags(flags);
    const reader = new FlagReader({ ...flags }, 'create');
    const base = emptyServiceSpec(flags.name ?? generateServiceName(), image);
    const outside = {
      environment: terminal.environment,
      envFileLines: await readEnvFiles(flags.envFile ?? []),
      networkIds: new Map<string, string>(),
    };
    const spec = changeServiceSpec(withArgs(base, args), reader, outside);
    warn(terminal, ...ineffectiveServiceFlags(base, reader, outside));
    const registryCredentials = await readImageCredentials(image, flags, terminal);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const pinned = await resolveSpecImage(spec, flags, { terminal, connection });
      const request = { spec: pinned, ...present('registryCredentials', registryCredentials) };
      const service = await createService(connection, request, flags.name === undefined, terminal);
      printLine(terminal.out, service.id);
      await waitUnlessDetached(connection, service, waiting, terminal);
    });
  });
}

const EXAMPLES = `
Examples:
  swarmctl service create --name web --replicas 3 -p 8080:80 nginx:1.27
  swarmctl service create --name agent --mode global --mount type=bind,source=/var/log,target=/logs,readonly agent:2
  swarmctl service create --name api -e LEVEL=info --limit-memory 256m --constraint 'node.labels.disk == ssd' \\
      --update-order start-first --health-cmd 'wget -qO- localhost/health' registry.example.com/api:7
  swarmctl service create --name import --mode replicated-job --replicas 20 --max-concurrent 4 importer:3
  swarmctl service create --name backup --mode global-job --schedule '30 3 * * *' --time-zone Europe/Berlin backup:1
  swarmctl service create --restart-condition none --detach busybox echo done`;

function withArgs(spec: ServiceSpec, args: readonly string[]): ServiceSpec {
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, args } } };
}
