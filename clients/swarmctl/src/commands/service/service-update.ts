import { parseShellWords, present } from '@skep/compose/values';
import type { ServiceSpec } from '@skep/contracts';
import { isPredefinedNetwork } from '@skep/objects';
import { type Command, Option } from 'commander';
import { serviceWarningsOf, withFreshRead } from '@skep/deploy/control';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { resolveService } from '../../client/service-reference.ts';
import { addImageFlags, type ImageFlags, readImageCredentials, resolveSpecImage } from '../../registry/image-flags.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { ineffectiveServiceFlags } from '../../spec/ineffective-flags.ts';
import { changeServiceSpec, networksToResolve, type FlagContext } from '../../spec/service-changes.ts';
import { addJobFlags, addProgressFlags, addServiceFlags } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { addSteeringFlags, readSteering, steer } from './update-steering.ts';
import { type Awaited, type ProgressFlags, readProgressFlags, waitForAll } from '../../wait/wait.ts';
import { warn } from '../../cli/warning.ts';

/** `swarmctl service update` */
export function addServiceUpdate(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('update')
    .description('Update a service and wait for it to converge')
    .usage('[flags] SERVICE')
    .argument('<service>', 'Name or ID')
    .option('--image <image>', 'Image to run')
    .option('--args <line>', "Override the image's default arguments")
    .option('--force', 'Replace all tasks even if nothing changed; runs an unscheduled job again')
    .addOption(new Option('--replicas <n>', 'Number of tasks, or of completions for a job'));
  addProgressFlags(command);
  addServiceFlags(command, 'update');
  addImageFlags(command);
  addSteeringFlags(command);
  addJobFlags(command, 'update');
  addHostFlag(command, 'short-only');
  command.addHelpText('after', EXAMPLES);
  command.action(async (given: string, flags: ProgressFlags & ImageFlags) => {
    const waiting = readProgressFlags(flags);
    const steering = readSteering(command);
    const reader = new FlagReader({ ...flags }, 'update');
    await withConnection(addressFor(command, terminal), async (connection) => {
      const reference = await resolveService(connection.control, given, terminal, 'change');
      const awaited =
        steering === undefined
          ? await update(connection, reference, { reader, images: flags }, terminal)
          : { service: await steer(connection, reference, steering, terminal) };
      printLine(terminal.out, awaited.service.spec.annotations.name);
      // A paused update has nothing to wait for.
      if (steering !== 'pause') await waitForAll(connection, [awaited], waiting, terminal);
    });
  });
}

const EXAMPLES = `
Examples:
  swarmctl service update --image nginx:1.28 web
  swarmctl service update --env-add LEVEL=debug --env-rm OLD --publish-add 8443:443 web
  swarmctl service update --update-parallelism 2 --update-order start-first --image api:8 api
  swarmctl service update --force web
  swarmctl service update --update-canary 1 --image web:9 web
  swarmctl service update --promote web`;

async function update(
  connection: Connection,
  reference: string,
  given: { readonly reader: FlagReader; readonly images: ImageFlags },
  terminal: Terminal,
): Promise<Awaited> {
  const { control } = connection;
  const { reader: flags, images } = given;
  const outside: FlagContext = {
    environment: terminal.environment,
    envFileLines: [],
    networkIds: await resolveNetworks(connection, networksToResolve(flags)),
  };
  return withFreshRead(async () => {
    const { service } = await control.getService({ reference }, READ);
    const known = { ...outside, assignedPorts: service.endpoint.ports };
    const changed = changeServiceSpec(withUpdateOnlyFlags(service.spec, flags), flags, known);
    // The tag is resolved only with --image, so that no other update can change the image.
    const spec =
      flags.text('image') === undefined ? changed : await resolveSpecImage(changed, images, { terminal, connection });
    const registryCredentials = await readImageCredentials(spec.task.container.image, images, terminal);
    const request = { serviceId: service.id, versionIndex: service.meta.versionIndex, spec };
    const credentials = present('registryCredentials', registryCredentials);
    const response = await control.updateService({ ...request, ...credentials }, READ);
    const updated = response.service;
    warn(terminal, ...ineffectiveServiceFlags(service.spec, flags, known), ...serviceWarningsOf(response));
    // Repeating the command whose update was paused must not turn its failure into a success.
    const isRepeated = updated.meta.versionIndex === service.meta.versionIndex && !flags.hasAny(['replicas']);
    return { service: updated, needsRollout: isRepeated || flags.hasAny(['image']) };
  });
}

/** Maps the user's network references to IDs, which stored specs use. */
async function resolveNetworks(
  { control }: Connection,
  references: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const ids = new Map<string, string>();
  for (const reference of references) {
    // Specs refer to an engine's predefined networks by name.
    const isOurs = !isPredefinedNetwork(reference);
    ids.set(reference, isOurs ? (await control.getNetwork({ reference }, READ)).network.id : reference);
  }
  return ids;
}

/** Applies the flags that `service create` lacks: --image, --args and --force. */
function withUpdateOnlyFlags(spec: ServiceSpec, flags: FlagReader): ServiceSpec {
  const { task } = spec;
  return {
    ...spec,
    task: {
      ...task,
      forceUpdate: task.forceUpdate + (flags.switch('force') === true ? 1 : 0),
      container: {
        ...task.container,
        image: flags.text('image') ?? task.container.image,
        args: flags.parse('args', parseShellWords) ?? task.container.args,
      },
    },
  };
}
