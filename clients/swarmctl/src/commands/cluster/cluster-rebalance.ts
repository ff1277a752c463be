import type { PlanChangesResponse } from '@skep/contracts';
import type { Command } from 'commander';
import { confirm } from '../../cli/confirm.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { checkFormat, printJson } from '../../output/format.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { PLAN_DEADLINE_MS, printPlan, rejectIncompletePlan } from '../apply/plan.ts';

interface RebalanceFlags {
  readonly yes?: boolean;
  readonly format?: string;
}

/** `swarmctl cluster rebalance` */
export function addClusterRebalance(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rebalance')
    .description('move running tasks to better places, once; shows the moves first')
    .option('--yes', 'do not ask')
    .option('--format <format>', 'table or json, for the moves');
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (flags: RebalanceFlags) => {
    checkFormat(flags);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { control } = connection;
      const plan = await control.planChanges({ changes: [{ kind: 'rebalancing' }] }, { deadlineMs: PLAN_DEADLINE_MS });
      if (flags.format === 'json') printJson(terminal.out, plan);
      else await printPlan(connection, plan, terminal);
      rejectIncompletePlan(plan);
      const moves = moveCount(plan);
      if (moves === 0) return;
      await confirm(flags, terminal, `Move ${moves === 1 ? 'this task' : `these ${moves} tasks`}?`);
      await control.rebalanceCluster({}, READ);
      if (flags.format !== 'json') printLine(terminal.out, 'The managers move them now; swarmctl service ps shows it.');
    });
  });
}

const HELP = `
Tasks go where they would be placed now, if that is better than where they are: a few at a time (cluster update
--rebalance-max-moves), in the order of their service's updates, each once its successor is prepared there, and of a
service no more than its disruption policy allows. Services with --rebalance off are left alone, and so are those that
are being updated. What is done is decided anew at each step, so it may differ from the plan if the cluster changes.

Examples:
  swarmctl plan --rebalance
  swarmctl cluster rebalance --yes`;

function moveCount({ services }: PlanChangesResponse): number {
  return services.reduce((sum, { tasks }) => sum + tasks.filter(({ deed }) => deed === 'move').length, 0);
}
