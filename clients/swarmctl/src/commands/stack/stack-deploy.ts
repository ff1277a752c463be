import { deployStack } from '@skep/deploy';
import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { addImageFlags } from '../../registry/image-flags.ts';
import { addProgressFlags } from '../../spec/service-flags.ts';
import { type ProgressFlags, readProgressFlags } from '../../wait/wait.ts';
import { printStep, rethrowProblems, waitForApplied } from '../apply/deploy-shell.ts';
import { addComposeFlags, type ComposeFlags, readStack, STACK_ARGUMENT } from './stack-input.ts';
import { type RequestFlags, toStackRequest } from './stack-request.ts';

const EXAMPLES = `
Services are named STACK_NAME and reach each other by NAME. Networks, volumes, secrets and configs get the same prefix
unless they are external or set their own name. Variables such as \${TAG:-latest} come from the environment and .env.
Redeploying changes only what differs. A service without deploy.replicas keeps its current number of replicas.
A secret or config whose content has changed gets a new version, and its services are updated.

Examples:
  swarmctl stack deploy -c compose.yml shop
  swarmctl stack deploy -c compose.yml -c production.yml --build shop
  TAG=1.8 swarmctl stack deploy -c compose.yml --prune --with-registry-auth shop`;

/** `swarmctl stack deploy` */
export function addStackDeploy(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('deploy')
    .alias('up')
    .description('Deploy or update a stack from Compose files and wait for it to converge')
    .argument('[stack]', STACK_ARGUMENT);
  addComposeFlags(command)
    .option('--build', 'Build the images of services that have "build" in the cluster')
    .option('--prune', 'Remove services that are no longer in the file');
  addProgressFlags(command);
  addImageFlags(command);
  addHostFlag(command);
  command.addHelpText('after', EXAMPLES);
  command.action(async (stack: string | undefined, flags: ComposeFlags & RequestFlags & ProgressFlags) => {
    const waiting = readProgressFlags(flags);
    const input = await readStack(stack, flags, terminal, 'deploy');
    await withConnection(addressFor(command, terminal), async (connection) => {
      await deployStack(connection.control, await toStackRequest(connection, input, flags, terminal), {
        onStep: printStep(terminal),
        wait: (applied) => waitForApplied(connection, applied, waiting, terminal),
      }).catch(rethrowProblems('deploy'));
    });
  });
}
