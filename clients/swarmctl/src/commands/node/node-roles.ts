import type { Command } from 'commander';
import { withFreshRead } from '@skep/deploy/control';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes, READ } from '../../client/listing.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { describeHostData, forWarning, listPinnedVolumes, warnOfStrandedVolumes } from './node-volumes.ts';
import { warn } from '../../cli/warning.ts';

/** `swarmctl node promote|demote|rm`. */
export function addNodeRoles(node: Command, terminal: Terminal): void {
  addNodeCommand(node, terminal, {
    name: 'promote',
    description: 'Promote workers to managers; each node starts its manager process automatically',
    act: ({ control }, reference) => control.promoteNode({ reference }, READ),
  });
  addNodeCommand(node, terminal, {
    name: 'demote',
    description: 'Demote managers to workers, unless the cluster would lose its quorum',
    // A leader that is demoted hands over first, and says so: the next one is asked.
    act: ({ control }, reference) => withFreshRead(() => control.demoteNode({ reference }, READ)),
  });
  const remove: Command = addNodeCommand(node, terminal, {
    name: 'rm',
    description: 'Remove nodes that are down, reschedule their tasks and revoke their certificates',
    act: async (connection, reference, { force }) => {
      const before = await listPinnedVolumes(connection);
      const [removed] = await forWarning(connection.control.getNode({ reference }, READ).then((found) => [found.node]));
      const stranded = removed === undefined ? [] : await forWarning(describeHostData(connection, removed));
      const { context } = addressFor(remove, terminal);
      // Read now: a manager that has been removed answers no more.
      const nodes = context === undefined ? [] : (await listNodes(connection.control)).nodes;
      const { imageLosses, warnings } = await withFreshRead(() =>
        connection.control.removeNode({ reference, force: force === true }, READ),
      );
      const losses = imageLosses?.items.map(({ message }) => message) ?? [];
      warn(terminal, ...(warnings?.items ?? []), ...stranded, ...losses);
      if (context !== undefined && removed !== undefined) {
        const { forgetNode } = await import('../../context/removed-node.ts');
        warn(terminal, ...forgetNode(context, removed, nodes, connection.address));
      }
      if (before.length > 0) warnOfStrandedVolumes(terminal, before, await listPinnedVolumes(connection));
    },
  });
  remove.alias('remove').option('-f, --force', 'Also remove managers and nodes that are up');
}

interface NodeCommand {
  readonly name: string;
  readonly description: string;
  readonly act: (connection: Connection, reference: string, flags: { readonly force?: boolean }) => Promise<unknown>;
}

function addNodeCommand(parent: Command, terminal: Terminal, { name, description, act }: NodeCommand): Command {
  const command = parent.command(name).description(description).argument('<node...>', 'Node hostnames or IDs');
  addHostFlag(command);
  command.action(async (references: readonly string[], flags: { readonly force?: boolean }) => {
    await withConnection(addressFor(command, terminal), async (connection) => {
      // One after the other: whether one more may go depends on those that went.
      for (const reference of references) {
        await act(connection, reference, flags);
        printLine(terminal.out, reference);
      }
    });
  });
  return command;
}
