import { planStack } from '@skep/deploy';
import { runsOnce } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { checkFormat, printJson } from '../../output/formatting/format.ts';
import { verdictOf } from '../../output/services/plan-description.ts';
import { addImageFlags } from '../../registry/image-flags.ts';
import { rethrowProblems } from '../apply/deploy-shell.ts';
import { inPlan, printPlan, rejectIncompletePlan } from '../apply/plan.ts';
import { addComposeFlags, addMountFlags, type ComposeFlags, readStack, STACK_ARGUMENT } from './stack-input.ts';
import { type RequestFlags, toStackRequest } from './stack-request.ts';

const HELP = `
Symbols: + created, ~ updated, > moved, - removed, ! unschedulable. The content of secrets is never shown.
A service with "build" is planned with the image that was built last. --build builds the present source instead. Those
images get no names, so no later deploy without --build uses them.

Exit codes:
  0  Nothing would change
  1  Something would change
  2  The plan failed, or the deploy would

Examples:
  swarmctl stack plan -c compose.yml shop
  swarmctl stack plan -c compose.yml --build shop
  swarmctl stack plan -c compose.yml --prune --format json shop`;

const BUILDS_NOT_PLANNED = 'This plan did not look at builds. Add --build to include changes of source.';

type PlanFlags = ComposeFlags & RequestFlags & { readonly format?: string; readonly showValues?: boolean };

/** `swarmctl stack plan` */
export function addStackPlan(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('plan')
    .description('Show what a deploy would create, restart and remove, without changing anything')
    .argument('[stack]', STACK_ARGUMENT);
  addMountFlags(addComposeFlags(command))
    .option('--build', 'Include changes of source, by building images without naming them')
    .option('--prune', 'Include the removal of services that are no longer in the file')
    .option('--show-values', 'Show the values of environment variables, which JSON always has')
    .option('--format <format>', 'Output format: table or json');
  addImageFlags(command);
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (stack: string | undefined, flags: PlanFlags) => {
    const verdict = await inPlan(async () => {
      checkFormat(flags);
      const input = await readStack(stack, flags, terminal, 'plan');
      return withConnection(addressFor(command, terminal), async (connection) => {
        const request = await toStackRequest(connection, input, { ...flags, isPlan: true }, terminal);
        const plan = await planStack(connection.control, request, connection.stacks, input.onWarning).catch(
          rethrowProblems('plan'),
        );
        if (flags.format === 'json') printJson(terminal.out, plan);
        else
          await printPlan(connection, plan, terminal, { showsRestarts: true, showsValues: flags.showValues === true });
        const notes = flags.format === 'json' ? terminal.err : terminal.out;
        const { services } = input.defined;
        const once = services.flatMap((one) => (runsOnce(one, services) ? one.spec.annotations.name : []));
        if (once.length > 0) printLine(notes, `Runs once: ${once.join(', ')} (to change that: x-run-once)`);
        if (input.builds.length > 0 && flags.build !== true) printLine(notes, BUILDS_NOT_PLANNED);
        rejectIncompletePlan(plan);
        return verdictOf(plan);
      });
    });
    if (verdict === 'changes') throw new CliError('failed', '');
  });
}
