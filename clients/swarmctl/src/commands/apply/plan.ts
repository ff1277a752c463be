import { messageOf } from '@skep/base';
import type { HypotheticalChange, PlanChangesResponse } from '@skep/contracts';
import { asUpdateOf } from '@skep/deploy';
import { PLAN_DEADLINE_MS } from '@skep/deploy/control';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes, listServices, nodeNamer } from '../../client/listing.ts';
import { checkFormat, printJson } from '../../output/formatting/format.ts';
import { describePlan, type PlanStyle, verdictOf } from '../../output/services/plan-description.ts';
import { type ImageFlags, resolveSpecImage } from '../../registry/image-flags.ts';
import { parseScaling } from '../../spec/scaling.ts';
import { repeatable } from '../../spec/service-flags.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { warnOfUnusedVolumes } from '../node/node-volumes.ts';
import { readCheckIndex, readDesiredState } from './apply.ts';

interface PlanFlags extends ImageFlags {
  readonly file?: readonly string[];
  readonly drain?: readonly string[];
  readonly pause?: readonly string[];
  readonly activate?: readonly string[];
  readonly lose?: readonly string[];
  readonly scale?: readonly string[];
  readonly remove?: readonly string[];
  readonly rebalance?: boolean;
  readonly checkIndex?: string;
  readonly showValues?: boolean;
  readonly format?: string;
}

/** `swarmctl plan` */
export function addPlan(program: Command, terminal: Terminal): void {
  const command = program
    .command('plan')
    .description('Preview the effect of changes without applying them (dry run)')
    .addOption(repeatable('-f, --file <file>', 'YAML file as for "apply", or - for stdin'))
    .addOption(repeatable('--scale <service=n>', 'Simulate scaling a service'))
    .addOption(repeatable('--remove <service>', 'Simulate removing a service'))
    .addOption(repeatable('--drain <node>', 'Simulate draining a node'))
    .addOption(repeatable('--pause <node>', 'Simulate pausing a node'))
    .addOption(repeatable('--activate <node>', 'Simulate activating a node'))
    .addOption(repeatable('--lose <node>', 'Simulate the failure of a node'))
    .option('--rebalance', 'Simulate "cluster rebalance"')
    .option('--no-resolve-image', 'Do not query the registry to resolve image digests')
    .option('--check-index <index>', 'Plan only if the cluster is unchanged since the plan with this index')
    .option('--show-values', 'Show the values of environment variables, which JSON always has')
    .option('--format <format>', 'Output format: table or json');
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (flags: PlanFlags) => {
    const verdict = await inPlan(async () => {
      checkFormat(flags);
      const checkIndex = readCheckIndex(flags);
      const desired = await readChanges(flags, terminal);
      return withConnection(addressFor(command, terminal), async (connection) => {
        const plan = await connection.control.planChanges(
          {
            changes: await pinned(connection, desired, flags, terminal),
            ...(checkIndex === undefined ? {} : { checkIndex }),
          },
          { deadlineMs: PLAN_DEADLINE_MS },
        );
        if (flags.format === 'json') printJson(terminal.out, plan);
        else await printPlan(connection, plan, terminal, { showsValues: flags.showValues === true });
        if (flags.lose?.length) await warnOfUnusedVolumes(connection, flags.lose, terminal);
        rejectIncompletePlan(plan);
        return verdictOf(plan);
      });
    });
    if (verdict === 'changes') throw new CliError('failed', '');
  });
}

const HELP = `
Symbols: + created, ~ replaced on the same node, > moved, - stopped, ! unschedulable. The plan runs the real scheduler
on a copy of the cluster state, and assumes that tasks start and stop successfully.

Exit codes:
  0  Nothing would change
  1  Something would change
  2  The plan failed

Examples:
  swarmctl plan -f web.yaml
  swarmctl plan --drain node-3
  swarmctl plan --lose node-1 --scale web=20 --format json
  swarmctl plan -f web.yaml; swarmctl apply -f web.yaml --check-index 4711`;

/** Every failure is exit code 2 here: 1 says that something would change. */
export async function inPlan<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw new CliError('usage', messageOf(error), { cause: error });
  }
}

async function readChanges(flags: PlanFlags, terminal: Terminal): Promise<readonly HypotheticalChange[]> {
  const files = flags.file ?? [];
  const desired =
    files.length === 0
      ? { networks: [], volumes: [], files: [], services: [] }
      : await readDesiredState(files, terminal, 'plan');
  const node =
    (availability: 'active' | 'pause' | 'drain') =>
    (reference: string): HypotheticalChange => {
      return { kind: 'node-availability', reference, availability };
    };
  const changes: readonly HypotheticalChange[] = [
    ...(flags.drain ?? []).map(node('drain')),
    ...(flags.pause ?? []).map(node('pause')),
    ...(flags.activate ?? []).map(node('active')),
    ...(flags.lose ?? []).map((reference): HypotheticalChange => ({ kind: 'node-loss', reference })),
    ...(flags.remove ?? []).map((reference): HypotheticalChange => ({ kind: 'service-removal', reference })),
    ...desired.networks.map((spec): HypotheticalChange => ({ kind: 'network', spec })),
    // What they hold plays no part in a plan, and is not sent.
    ...desired.files.map(({ kind, annotations }): HypotheticalChange => ({ kind, spec: { annotations, data: '' } })),
    ...desired.volumes.map((spec): HypotheticalChange => ({ kind: 'volume', spec })),
    ...desired.services.map(({ spec }): HypotheticalChange => ({ kind: 'service', spec, retry: 'always' })),
    ...(flags.rebalance === true ? [{ kind: 'rebalancing' } as const] : []),
    ...(flags.scale ?? []).map((text): HypotheticalChange => ({ kind: 'service-scaling', ...parseScaling(text) })),
  ];
  if (changes.length > 0) return changes;
  throw new CliError('usage', 'There is nothing to plan. Specify a file with -f, or a change such as --drain NODE.');
}

/** Images and replica counts as `apply` would set them. */
async function pinned(
  connection: Connection,
  changes: readonly HypotheticalChange[],
  flags: ImageFlags,
  terminal: Terminal,
): Promise<readonly HypotheticalChange[]> {
  if (!changes.some(({ kind }) => kind === 'service')) return changes;
  const listed = await listServices(connection.control);
  const present = new Map(listed.map(({ service }) => [service.spec.annotations.name.toLowerCase(), service]));
  const resolved: HypotheticalChange[] = [];
  for (const change of changes) {
    if (change.kind !== 'service') resolved.push(change);
    else {
      const before = present.get(change.spec.annotations.name.toLowerCase());
      const spec = asUpdateOf(change.spec, before?.spec);
      resolved.push({ ...change, spec: await resolveSpecImage(spec, flags, { terminal, connection }, { before }) });
    }
  }
  return resolved;
}

/** Prints a plan in human-readable form. */
export async function printPlan(
  { control }: Connection,
  plan: PlanChangesResponse,
  terminal: Terminal,
  style: PlanStyle = {},
): Promise<void> {
  const nodes = plan.services.some(({ tasks }) => tasks.length > 0) ? (await listNodes(control)).nodes : [];
  terminal.out.write(describePlan(plan, nodeNamer(nodes), style));
}

/** Throws if the plan timed out before finding any change, because its result is then unknown. */
export function rejectIncompletePlan(plan: PlanChangesResponse): void {
  if (verdictOf(plan) !== 'unknown') return;
  throw new CliError(
    'failed',
    'The plan reached its time limit before finding any change, so the result is unknown. Plan fewer changes at once.',
  );
}
