import { once } from 'node:events';
import { connect } from 'node:net';
import type { Node } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes } from '../../client/listing.ts';
import { RemoteEngine } from '../../client/node-engine.ts';
import { findLocalEngine, socketPathOf } from '../../registry/local-engine.ts';
import { addImageOutdated } from './image-outdated.ts';

const EXAMPLES = `
The image is loaded into one node's engine, and copied from there to any node that needs it. No registry is involved.
Only the layers that the node lacks are sent.

Example:
  docker build -t app:2 . && swarmctl --host ssh://root@manager image push app:2`;

/** `swarmctl image` */
export function addImage(program: Command, terminal: Terminal): void {
  const parent = program.command('image').description('Manage images');
  addImageOutdated(parent, terminal);
  const command = parent
    .command('push')
    .description("Copy images from this machine's Docker Engine into the cluster")
    .argument('<image...>', 'Image names')
    .option('--from <address>', "Engine to read from, as unix:///path (default: DOCKER_HOST, or Docker's context)");
  addHostFlag(command).addHelpText('after', EXAMPLES);
  command.action(async (images: readonly string[], { from }: { readonly from?: string }) => {
    const socketPath = await chooseSocket(from, terminal);
    const local = localEngine(socketPath);
    const names = images.map(withTag);
    for (const name of names) await local.json({ method: 'GET', path: `/images/${encodeURI(name)}/json` });
    const { pushImage } = await import('./image-push.ts');
    await withConnection(addressFor(command, terminal), async (connection) => {
      const node = await chooseNode(connection);
      for (const name of names) {
        await pushImage({ connection, node, local, socketPath, terminal }, name);
        printLine(terminal.out, `Pushed ${name} to node ${hostnameOf(node)}.`);
      }
    });
  });
}

/** Without a tag the engine would export every tag of the repository. */
function withTag(image: string): string {
  return /:[^/]*$/.test(image) ? image : `${image}:latest`;
}

async function chooseSocket(from: string | undefined, terminal: Terminal): Promise<string> {
  const { address, contextProblem } =
    from === undefined ? await findLocalEngine(terminal.environment) : { address: from };
  if (contextProblem !== undefined) {
    warn(terminal, `${contextProblem}. Reading from ${address} instead. Select an engine with --from.`);
  }
  const socketPath = socketPathOf(address);
  if (socketPath !== undefined) return socketPath;
  throw new CliError('usage', `Cannot read images from "${address}". Use --from with a unix:///path address.`);
}

function localEngine(socketPath: string): RemoteEngine {
  return new RemoteEngine(async () => {
    const socket = connect(socketPath);
    await once(socket, 'connect').catch((cause: NodeJS.ErrnoException) => {
      const problem = `Cannot reach the Docker Engine at unix://${socketPath} (${cause.code})`;
      throw new CliError('failed', `${problem}. Start it, or select another with --from.`, { cause });
    });
    return socket;
  });
}

/** The manager's own node if it is usable, which saves one transfer. */
async function chooseNode({ control }: Connection): Promise<Node> {
  const { nodes, selfNodeId } = await listNodes(control);
  const usable = nodes.filter(
    ({ status, description }) => status.state === 'ready' && description?.engine.problem === undefined,
  );
  const node = usable.find(({ id }) => id === selfNodeId) ?? usable[0];
  if (node !== undefined) return node;
  throw new CliError('failed', 'No node is ready to take an image. Run "swarmctl node ls" to see their state.');
}
