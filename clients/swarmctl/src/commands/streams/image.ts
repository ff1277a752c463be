import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Node } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes } from '../../client/listing.ts';
import { EngineClient, rethrowAsLost } from '../../client/node-engine.ts';

const DEFAULT_ENGINE = 'unix:///var/run/docker.sock';

const EXAMPLES = `
The image is loaded into one node's engine, and copied from there to any node that needs it. No registry is involved.

Example:
  docker build -t app:2 . && swarmctl --host ssh://root@manager image push app:2`;

/** `swarmctl image` */
export function addImage(program: Command, terminal: Terminal): void {
  const command = program
    .command('image')
    .description('Manage images')
    .command('push')
    .description("Copy images from this machine's Docker Engine into the cluster")
    .argument('<image...>', 'Image names')
    .option('--from <address>', `Engine to read from, as unix:///path (default: DOCKER_HOST, or ${DEFAULT_ENGINE})`);
  addHostFlag(command).addHelpText('after', EXAMPLES);
  command.action(async (images: readonly string[], { from }: { readonly from?: string }) => {
    const local = localEngine(from ?? (terminal.environment['DOCKER_HOST'] || DEFAULT_ENGINE));
    const names = images.map(withTag);
    for (const name of names) await local.json({ method: 'GET', path: `/images/${encodeURI(name)}/json` });
    await withConnection(addressFor(command, terminal), async (connection) => {
      const node = await chooseNode(connection);
      const query = new URLSearchParams(names.map((name): [string, string] => ['names', name]));
      const archive = await local.open({ method: 'GET', path: `/images/get?${query.toString()}` });
      const load = { method: 'POST', path: '/images/load?quiet=1', archive };
      const engine = EngineClient.ofCluster(connection, node.id);
      const progress = await text(await engine.open(load)).catch(rethrowAsLost);
      for (const line of progress.split('\n').filter((one) => one.startsWith('{'))) {
        const { error } = JSON.parse(line) as { readonly error?: string };
        if (error !== undefined)
          throw new CliError('failed', `Node ${hostnameOf(node)} cannot load the image: ${error}`);
      }
      for (const name of names) printLine(terminal.out, `Pushed ${name} to node ${hostnameOf(node)}.`);
    });
  });
}

/** Without a tag the engine would export every tag of the repository. */
function withTag(image: string): string {
  return /:[^/]*$/.test(image) ? image : `${image}:latest`;
}

function localEngine(address: string): EngineClient {
  if (!address.startsWith('unix:///')) {
    throw new CliError('usage', `Cannot read images from "${address}". Use --from with a unix:///path address.`);
  }
  return new EngineClient(async () => {
    const socket = connect(address.slice('unix://'.length));
    await once(socket, 'connect').catch((cause: NodeJS.ErrnoException) => {
      const problem = `Cannot reach the Docker Engine at ${address} (${cause.code})`;
      throw new CliError('failed', `${problem}. Start it, or select another with --from.`, { cause });
    });
    return socket;
  });
}

/** The manager's own node if it can take the image, which saves one transfer. */
async function chooseNode({ control }: Connection): Promise<Node> {
  const { nodes, selfNodeId } = await listNodes(control);
  const usable = nodes.filter(
    ({ status, description }) =>
      status.state === 'ready' && description?.opensTunnels === true && description.engine.problem === undefined,
  );
  const node = usable.find(({ id }) => id === selfNodeId) ?? usable[0];
  if (node !== undefined) return node;
  throw new CliError('failed', 'No node is ready to take an image. Run "swarmctl node ls" to see their state.');
}
