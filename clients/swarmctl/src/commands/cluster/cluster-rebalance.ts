import type { PlanChangesResponse } from '@skep/contracts';
import { PLAN_DEADLINE_MS } from '@skep/deploy/control';
import type { Command } from 'commander';
import { confirm } from '../../cli/confirm.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { checkFormat, printJson } from '../../output/formatting/format.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { printPlan, rejectIncompletePlan } from '../apply/plan.ts';

interface RebalanceFlags {
  readonly yes?: boolean;
  readonly format?: string;
}

/** `swarmctl cluster rebalance` */
export function addClusterRebalance(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('rebalance')
    .description('Rebalance running tasks once, after showing the planned moves')
    .option('--yes', 'Do not prompt for confirmation')
    .option('--format <format>', 'Output format for the planned moves: table or json');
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
      if (flags.format !== 'json')
        printLine(terminal.out, 'Rebalancing has started. Follow it with "swarmctl service ps".');
    });
  });
}

const HELP = `
A task moves if the scheduler would now place it on a better node. Tasks move a few at a time (see "cluster update
--rebalance-max-moves"), each after its replacement is prepared, and follow their service's update order and disruption
policy. Services that have --rebalance off or are being updated are skipped. Each step is re-evaluated, so the result
can differ from the plan if the cluster changes.

Examples:
  swarmctl plan --rebalance
  swarmctl cluster rebalance --yes`;

function moveCount({ services }: PlanChangesResponse): number {
  return services.reduce((sum, { tasks }) => sum + tasks.filter(({ deed }) => deed === 'move').length, 0);
}
