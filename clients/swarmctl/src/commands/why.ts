import type { ExplainTaskResponse, Node, Service, Task } from '@skep/contracts';
import { compareTaskStates, hasStoppedWorker, hostnameOf, isJob, isTerminal, sameTaskSpec } from '@skep/objects';
import type { Command } from 'commander';
import { failedWith } from '../cli/cli-error.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { describeLogLines, readLastLogLines } from '../client/last-log-lines.ts';
import { listNodes, listTasks, nodeNamer, READ } from '../client/listing.ts';
import { resolveService } from '../client/service-reference.ts';
import { findWaitingRuns } from '../client/waiting-runs.ts';
import { checkFormat, printJson } from '../output/formatting/format.ts';
import { describeRunState } from '../output/services/job-rows.ts';
import { sortTasks } from '../output/services/task-rows.ts';
import { whyReplicas } from '../output/services/autoscale-description.ts';
import { describeWhy } from '../output/services/why-description.ts';
import {
  exhaustedSlots,
  faultLines,
  faultsAffecting,
  lastFailureOf,
  memoryKillLines,
  type ServiceExplanation,
  serviceLines,
  silentRuns,
  taskLines,
} from '../output/services/why-service.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';

interface WhyFlags {
  readonly format?: string;
}

/** `swarmctl why` */
export function addWhy(program: Command, terminal: Terminal): void {
  const command = program
    .command('why')
    .description('Explain the placement of a task or the state of a service')
    .argument('<task>', 'Task ID, ID prefix or SERVICE.SLOT, or a service')
    .option('--format <format>', 'Output format: table or json');
  addHostFlag(command);
  command.addHelpText('after', HELP);
  command.action(async (given: string, flags: WhyFlags) => {
    checkFormat(flags);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const reference = await resolveService(connection.control, given, terminal, 'task');
      const found = await findService(connection, reference);
      const isExact = found?.id === reference || found?.spec.annotations.name === reference;
      if (found !== undefined && isExact) return await whyService(connection, found, flags, terminal);
      try {
        await whyTask(connection, reference, flags, terminal);
      } catch (error) {
        // An ID prefix is tried as a task first, and then as a service.
        if (found === undefined || !failedWith(error, 'not-found')) throw error;
        await whyService(connection, found, flags, terminal);
      }
    });
  });
}

async function whyTask(connection: Connection, reference: string, flags: WhyFlags, terminal: Terminal): Promise<void> {
  const answer = await explain(connection, reference);
  if (flags.format === 'json') return printJson(terminal.out, answer);
  const { nodes } = await listNodes(connection.control);
  terminal.out.write(describeWhy(answer, nodeNamer(nodes)));
  const faults = faultsAffecting({ tasks: [answer.task], answers: [answer] }, nodes, terminal.now());
  const failed = answer.task.status.state === 'failed' ? answer.task : undefined;
  const log = describeLogLines(failed, await readLastLogLines(connection, failed));
  const kills = memoryKillLines([answer.task], terminal.now());
  for (const line of [...taskLines(answer.task), ...kills, ...log, ...faultLines(faults)])
    printLine(terminal.out, line);
}

async function whyService(
  connection: Connection,
  service: Service,
  flags: WhyFlags,
  terminal: Terminal,
): Promise<void> {
  const isAutoscaled = service.spec.autoscale !== undefined;
  if (flags.format === 'json' && isAutoscaled) return printJson(terminal.out, service.autoscaleStatus ?? {});
  const nowMs = terminal.now();
  const { nodes } = await listNodes(connection.control);
  const answer = await explainService(connection, service, nodes, nowMs);
  if (flags.format === 'json') return printJson(terminal.out, answer);
  const run = service.jobStatus?.runs.at(-1);
  const count = `${answer.runningTasks - (answer.unknownTasks ?? 0)} of ${answer.desiredTasks} tasks running`;
  const runState = run && describeRunState(run, await findWaitingRuns(connection.control, [service]));
  const job = `latest run ${runState ?? 'not started'}, ${answer.runningTasks} tasks running`;
  const state = answer.completed === true ? 'completed' : isJob(service.spec.mode) ? job : count;
  const headline = whyReplicas(service, nowMs) ?? `${answer.name}: ${state}.`;
  for (const line of [headline, ...serviceLines(answer, nodeNamer(nodes), nowMs)]) printLine(terminal.out, line);
}

/** Each explanation costs the leader a pass over all nodes, and a service's tasks mostly wait for the same reason. */
const EXPLAINED_TASKS_MAX = 5;

async function explainService(
  connection: Connection,
  service: Service,
  nodes: readonly Node[],
  nowMs: number,
): Promise<ServiceExplanation> {
  const { control } = connection;
  const listing = { references: [service.id], labels: {}, pageSize: 0, pageToken: '', withStates: true };
  const { statuses } = await control.listServices(listing, READ);
  const status = statuses.find(({ serviceId }) => serviceId === service.id);
  const tasks = sortTasks(await listTasks(control, { services: [service.id] }));
  const wanted = tasks.filter((task) => !isTerminal(task.desiredState) || task.desiredState === 'complete');
  const unstarted = wanted.filter((task) => compareTaskStates(task.status.state, 'running') < 0);
  const waiting: ExplainTaskResponse[] = [];
  for (const task of unstarted.slice(0, EXPLAINED_TASKS_MAX)) {
    try {
      waiting.push(await control.explainTask({ reference: task.id }, READ));
    } catch (error) {
      // It was removed since the listing.
      if (!failedWith(error, 'not-found')) throw error;
    }
  }
  // A later success has made a completed service's failures irrelevant.
  const unresolved = status?.completed === true ? [] : tasks;
  const lastFailure = lastFailureOf(service, unresolved, unstarted.length > 0);
  const update = service.updateStatus;
  const silent = silentRuns(tasks, nodes, status?.completed);
  const running = wanted.filter((task) => task.status.state === 'running');
  const unknown = nodes
    .filter((node) => hasStoppedWorker(node) && running.some(({ nodeId }) => nodeId === node.id))
    .map((node) => `The worker of node ${hostnameOf(node)} is stopped, so its tasks may have ended. Start it.`);
  return {
    ...(status ?? { serviceId: service.id, runningTasks: 0, desiredTasks: 0 }),
    name: service.spec.annotations.name,
    update: update === undefined || update.state === 'completed' ? '' : `${update.state}: ${update.message}`,
    failedPaths: update?.failedPaths,
    failingRoutes: service.failingRoutes,
    waitingCount: unstarted.length,
    waiting,
    exhausted: exhaustedSlots(unresolved),
    lastFailure,
    lastFailureVersion: lastFailure && (await earlierVersionOf(connection, service, lastFailure)),
    lastLogLines: await readLastLogLines(connection, lastFailure),
    outOfMemory: tasks.filter((task) => task.status.memoryKills !== undefined),
    warnings: [...new Set([...running.flatMap((task) => task.status.warning ?? []), ...silent, ...unknown])],
    faults: faultsAffecting({ tasks: wanted, answers: waiting }, nodes, nowMs),
  };
}

/** Undefined if the task has the service's current spec. A rollback restores that under a new spec version. */
async function earlierVersionOf({ control }: Connection, service: Service, task: Task): Promise<string | undefined> {
  if (task.specVersion === service.specVersion) return undefined;
  if (sameTaskSpec({ ...task.spec, forceUpdate: service.spec.task.forceUpdate }, service.spec.task)) return undefined;
  const answer = await control.explainTask({ reference: task.id }, READ).catch((error: unknown) => {
    if (!failedWith(error, 'not-found')) throw error;
  });
  if (answer?.revision !== undefined) return `revision ${answer.revision}`;
  const former = service.history?.former.findLast(({ specVersion }) => specVersion === task.specVersion);
  return former === undefined ? 'an earlier version' : `version ${former.version}`;
}

const HELP = `
The explanation reflects the current cluster state. For a task, it gives a summary, the reasons nodes were rejected, and
the nodes in order of preference. For a service, it shows how many tasks are running, what the others are waiting for,
the last failure with the end of its log, kills for lack of memory, routes that mostly answer 5xx, and any faults on its
nodes.

Examples:
  swarmctl why web.3
  swarmctl why web
  swarmctl why 2mdz1kq0 --format json`;

/** The service of this name, id or beginning of an id; undefined when there is none, or there are several. */
async function findService({ control }: Connection, reference: string): Promise<Service | undefined> {
  try {
    return (await control.getService({ reference }, READ)).service;
  } catch (error) {
    // An ID prefix that matches several services may still match exactly one task.
    if (failedWith(error, 'not-found') || failedWith(error, 'invalid-argument')) return undefined;
    throw error;
  }
}

async function explain({ control }: Connection, reference: string): Promise<ExplainTaskResponse> {
  try {
    return await control.explainTask({ reference }, READ);
  } catch (error) {
    const match = /^(.+)\.([^.]+)$/.exec(reference);
    if (!failedWith(error, 'not-found') || match === null) throw error;
    const task = newestIn(await listTasks(control, { services: [match[1] ?? ''] }), match[2] ?? '');
    if (task === undefined) throw error;
    return control.explainTask({ reference: task.id }, READ);
  }
}

/** The newest task of a slot; of a global service, of the node. */
function newestIn(tasks: readonly Task[], slotKey: string): Task | undefined {
  return sortTasks(tasks).find(({ slot, nodeId }) =>
    slot === 0 ? nodeId.startsWith(slotKey) : String(slot) === slotKey,
  );
}
