import { parsePair, present } from '@skep/compose/values';
import type { Node, NodeAvailability } from '@skep/contracts';
import { hostnameOf, isAttachedRun } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { withFreshRead } from '@skep/deploy/control';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { addInspectFlags, type InspectFlags, printInspection } from '../../output/formatting/inspection.ts';
import { listNodes, listTasks, READ } from '../../client/listing.ts';
import { checkListFormat, type ListFlags, printListing } from '../../output/formatting/format.ts';
import { describeNode } from '../../output/cluster/node-description.ts';
import { NODE_HEADER, nodeRows } from '../../output/cluster/node-rows.ts';
import {
  addListFlags,
  beginsWith,
  type Filters,
  hasLabel,
  readFilters,
  sortByName,
} from '../../output/formatting/selection.ts';
import { accept, FlagReader } from '../../spec/flag-reader.ts';
import { changeMap, unmatchedLabels } from '../../spec/list-change.ts';
import { repeatable } from '../../spec/service-flags.ts';
import {
  addTaskListFlags,
  checkTaskListFlags,
  printTasks,
  type TaskListFlags,
} from '../../output/services/task-listing.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { addImageCollectionFlags, changeImageCollection } from '../cluster/cluster-update.ts';
import {
  awaitLastWrites,
  describeHostData,
  forWarning,
  listPinnedVolumes,
  moveVolumesAway,
  warnOfWaitingVolumes,
} from './node-volumes.ts';
import { listNodeWork } from '../../client/node-work.ts';
import { addNodeAdd } from './node-add.ts';
import { addNodeRoles } from './node-roles.ts';

const AVAILABILITIES: readonly NodeAvailability[] = ['active', 'pause', 'drain'];

const FILTERS = {
  id: ({ id }, given) => id.startsWith(given),
  name: (node, given) => beginsWith(hostnameOf(node), given),
  role: ({ role }, given) => role === given,
  availability: ({ spec }, given) => spec.availability === given,
  label: ({ spec }, given) => hasLabel(spec.labels, given),
  // Docker's word for the same; its "label" are those of the engine.
  'node.label': ({ spec }, given) => hasLabel(spec.labels, given),
} satisfies Filters<Node>;

/** `swarmctl node …` */
export function addNode(program: Command, terminal: Terminal): void {
  const node = program.command('node').description('Manage nodes');
  addNodeAdd(node, terminal);
  addNodeLs(node, terminal);
  addNodePs(node, terminal);
  addNodeInspect(node, terminal);
  addNodeUpdate(node, terminal);
  addNodeRoles(node, terminal);
}

function addNodeLs(parent: Command, terminal: Terminal): void {
  const command = parent.command('ls').alias('list').description('List nodes; * marks the current node');
  addListFlags(command, FILTERS);
  addHostFlag(command);
  command.action(async (flags: ListFlags) => {
    checkListFormat(flags);
    const isSelected = readFilters(flags, FILTERS);
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const { nodes: all, selfNodeId } = await listNodes(control);
      const nodes = sortByName(all.filter(isSelected), hostnameOf);
      printListing(terminal.out, flags, {
        header: NODE_HEADER,
        rows: nodeRows(nodes, selfNodeId, terminal.now()),
        objects: nodes,
        ids: nodes.map(({ id }) => id),
      });
    });
  });
}

function addNodePs(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('ps')
    .description('List the tasks on nodes, including terminated tasks')
    .argument('[node...]', 'Node hostnames or IDs (default: the current node)');
  addTaskListFlags(command);
  addHostFlag(command);
  command.action(async (references: readonly string[], flags: TaskListFlags) => {
    checkTaskListFlags(flags);
    const nodes = references.length === 0 ? ['self'] : references;
    await withConnection(addressFor(command, terminal), async (connection) => {
      await printTasks(connection, listTasks(connection.control, { nodes }), flags, terminal);
    });
  });
}

function addNodeInspect(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('inspect')
    .description('Show details of nodes')
    .argument('<node...>', 'Node hostnames or IDs, or self for the current node');
  addInspectFlags(command);
  addHostFlag(command);
  command.action(async (references: readonly string[], flags: InspectFlags) => {
    await withConnection(addressFor(command, terminal), async ({ control }) => {
      const found = await Promise.all(references.map((reference) => control.getNode({ reference }, READ)));
      const objects = found.map(({ node }) => node);
      const pretty = () => found.map(({ node, warnings }) => describeNode(node, warnings, terminal.now()));
      await printInspection(terminal.out, flags, { objects, pretty }, control);
    });
  });
}

function addNodeUpdate(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('update')
    .description("Update a node's labels, availability, role or image cleanup thresholds")
    .argument('<node>', 'Node hostname or ID, or self for the current node')
    .option(
      '--availability <availability>',
      'Availability: active, pause (no new tasks) or drain (move tasks to other nodes)',
    )
    .option('--role <role>', 'Role: manager or worker (same as "node promote" and "node demote")')
    .option(
      '--drain-deadline <duration>',
      'Time allowed for a drain; until then, each task stays until its replacement is prepared',
    )
    .option('--move-volumes', 'Before a drain, move each volume that is pinned to the node to another one')
    .addOption(repeatable('--label-add <NAME=VALUE>', 'Add or update a label'))
    .addOption(repeatable('--label-rm <NAME>', 'Remove a label'));
  addImageCollectionFlags(command);
  addHostFlag(command);
  command.addHelpText(
    'after',
    `
Examples:
  swarmctl node update --label-add disk=ssd --label-add zone=a worker-1
  swarmctl node update --availability drain worker-2
  swarmctl node update --availability drain --drain-deadline 10m worker-2
  swarmctl node update --availability drain --move-volumes worker-2`,
  );
  command.action(async (reference: string, flags: Readonly<Record<string, unknown>>) => {
    const reader = new FlagReader(flags, 'update');
    const availability = reader.choice('availability', AVAILABILITIES);
    const role = reader.choice('role', ['manager', 'worker']);
    const add = reader.list('label-add').map((text) => accept('label-add', text, parsePair(text)));
    const deadlineMs = reader.durationMs('drain-deadline');
    const change = { availability, deadlineMs, add, remove: reader.list('label-rm'), flags: reader };
    const movesVolumes = flags['moveVolumes'] === true;
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { control } = connection;
      const interruptions =
        availability === 'drain' ? await forWarning(describeInterruptions(connection, reference, deadlineMs)) : [];
      const before = await (movesVolumes
        ? drainWithVolumes(connection, reference, change, terminal)
        : updateNode(connection, reference, change));
      const { id, spec } = before;
      if (availability === 'drain') {
        warnOfWaitingVolumes(terminal, await listPinnedVolumes(connection), before);
        warn(terminal, ...(await describeHostData(connection, before)), ...interruptions);
      }
      warn(terminal, ...unmatchedLabels(spec.labels, change.remove, `node ${reference}`));
      // The role changes last: a manager that demotes itself answers no further call.
      if (role === 'manager') await control.promoteNode({ reference: id }, READ);
      if (role === 'worker') await withFreshRead(() => control.demoteNode({ reference: id }, READ));
      printLine(terminal.out, reference);
    });
  });
}

interface NodeChange {
  readonly availability: NodeAvailability | undefined;
  readonly deadlineMs: number | undefined;
  readonly add: readonly (readonly [name: string, value: string])[];
  readonly remove: readonly string[];
  /** The source of the image collection flags. */
  readonly flags: FlagReader;
}

/** A warning for each service that a drain of the node would cut off for good. */
export async function describeInterruptions(
  connection: Connection,
  reference: string,
  deadlineMs: number | undefined,
): Promise<readonly string[]> {
  const { node } = await connection.control.getNode({ reference }, READ);
  const work = await listNodeWork(connection, node.id);
  return work
    .filter(({ isUnrepeatable }) => isUnrepeatable)
    .map(({ service: { spec } }) => {
      const { name } = spec.annotations;
      const when =
        deadlineMs === undefined || spec.mode.kind.startsWith('global') ? '' : ' if it still runs at the deadline';
      const remedy = isAttachedRun({ spec }) ? '' : ` To do that, run "swarmctl job run ${name}".`;
      return `${name}: The drain stops it${when}, and its restart policy forbids starting it again.${remedy}`;
    });
}

/** The drain comes last, so that services run while their volumes are copied. Returns the node as it was before. */
async function drainWithVolumes(
  connection: Connection,
  reference: string,
  change: NodeChange,
  terminal: Terminal,
): Promise<Node> {
  const { node } = await connection.control.getNode({ reference }, READ);
  if ((change.availability ?? node.spec.availability) !== 'drain') {
    throw new CliError('usage', '--move-volumes only applies to a drained node. Add --availability drain.');
  }
  // This also finds invalid flags and missing rights before any volume has moved.
  await updateNode(connection, node.id, { ...change, availability: undefined, deadlineMs: undefined });
  await moveVolumesAway(connection, node, terminal);
  await updateNode(connection, node.id, change);
  if (node.status.state !== 'down') await awaitLastWrites(connection, node, terminal);
  // A task may have been placed there with a new volume meanwhile.
  await moveVolumesAway(connection, { ...node, spec: { ...node.spec, availability: 'drain' } }, terminal);
  return node;
}

/** Returns the node as it was before the change. */
function updateNode({ control }: Connection, reference: string, change: NodeChange): Promise<Node> {
  return withFreshRead(async () => {
    const { node } = await control.getNode({ reference }, READ);
    const { drainDeadlineMs: deadlineBefore, ...rest } = node.spec;
    const availability = change.availability ?? rest.availability;
    const { deadlineMs } = change;
    if (deadlineMs !== undefined && availability !== 'drain') {
      throw new CliError('usage', '--drain-deadline only applies to a drained node. Add --availability drain.');
    }
    // A drain that is ordered anew without a deadline has none.
    const kept = change.availability === undefined ? deadlineBefore : undefined;
    const spec = {
      ...rest,
      labels: changeMap(rest.labels, change.add, change.remove),
      availability,
      ...present('drainDeadlineMs', deadlineMs ?? kept),
      ...present('imageCollection', changeImageCollection(node.spec.imageCollection, change.flags)),
    };
    const versionIndex = node.meta.versionIndex;
    await control.updateNode({ nodeId: node.id, versionIndex, spec }, READ);
    return node;
  });
}
