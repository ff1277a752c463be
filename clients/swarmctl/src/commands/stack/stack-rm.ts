import { setTimeout as sleep } from 'node:timers/promises';
import { removeStacks } from '@skep/deploy';
import type { Command } from 'commander';
import { CliError, isFailedCall } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { RemoteEngine } from '../../client/node-engine.ts';
import { printStep, rethrowProblems } from '../apply/deploy-shell.ts';

/** `swarmctl stack rm` */
export function addStackRm(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rm')
    .alias('remove')
    .alias('down')
    .description('Remove stacks with their services, networks, secrets and configs; volumes are kept')
    .argument('<stack...>', 'Stack names')
    .option('-d, --detach', 'Do not wait for tasks to stop; networks that they still use remain');
  addHostFlag(command);
  command.action(async (stacks: readonly string[], { detach = false }: { readonly detach?: boolean }) => {
    await withConnection(addressFor(command, terminal), (connection) =>
      removeStacks(connection.control, stacks, {
        detach,
        stacks: connection.stacks,
        onStep: printStep(terminal),
        clock: { monotonicMs: () => performance.now(), sleep },
        hasContainer: (nodeId, containerId) => hasContainer(connection, nodeId, containerId),
      }).catch(rethrowProblems()),
    );
  });
}

/** False if the node cannot be asked. */
async function hasContainer(connection: Connection, nodeId: string, containerId: string): Promise<boolean> {
  try {
    const request = { method: 'GET', path: `/containers/${containerId}/json` };
    return (await RemoteEngine.ofCluster(connection, nodeId).probe(request)).statusCode === 200;
  } catch (error) {
    if (error instanceof CliError || isFailedCall(error)) return false;
    throw error;
  }
}
