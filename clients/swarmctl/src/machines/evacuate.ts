// Prepares a node for a reboot. The leader moves the tasks; this sets the node's mark, and watches.
import type { Node, PlanChangesResponse, Task } from '@skep/contracts';
import { PLAN_DEADLINE_MS } from '@skep/deploy/control';
import { compareTaskStates, formatDuration, hostnameOf, isTerminal } from '@skep/objects';
import { isTransient } from '@skep/ports';
import { CliError, failedWith } from '../cli/cli-error.ts';
import { repeat } from '../cli/repeat.ts';
import type { Connection } from '../client/connection.ts';
import { listNodes, listServices, listTasks, nodeNamer, READ } from '../client/listing.ts';
import {
  computeDepartures,
  computeOutages,
  type Departure,
  type Outage,
  type Survey,
  unreplacedIn,
} from './outages.ts';

export type { Outage } from './outages.ts';

const POLL_PERIOD_MS = 500;
/** How long the mark outlasts the wait, so that the caller has time to start the reboot. */
const MARK_MARGIN_MS = 5 * 60_000;
/** The longest mark that managers accept. */
const MARK_MS_MAX = 24 * 60 * 60_000;
/** How long a call is repeated while the managers elect a leader. */
const ELECTION_WAIT_MS = 30_000;

interface EvacuationOptions {
  readonly timeoutMs: number;
  readonly report: (line: string) => void;
  /** Names of services whose tasks are not waited for. */
  readonly ignored?: readonly string[];
}

/** The services that will be down while the node reboots after an evacuation, by name. Changes nothing. */
export async function outagesOf(connection: Connection, nodeId: string): Promise<readonly Outage[]> {
  const { control } = connection;
  const [plan, services, tasks] = await acrossElections(() =>
    Promise.all([
      planLoss(connection, nodeId),
      listServices(control),
      listTasks(control, { desiredStates: ['running'] }),
    ]),
  );
  return computeOutages({ nodeId, services: services.map(({ service }) => service), tasks }, plan);
}

/**
 * Marks the node, and resolves when every task that can move has a replacement that serves, and has stopped. The mark
 * then stays until the node has rebooted. Idempotent.
 *
 * If a replacement fails or the time is up, it clears the mark and throws CliError. The remaining tasks still run.
 */
export async function evacuate(connection: Connection, nodeId: string, options: EvacuationOptions): Promise<void> {
  const { control } = connection;
  const durationMs = Math.min(options.timeoutMs + MARK_MARGIN_MS, MARK_MS_MAX);
  try {
    const { node } = await acrossElections(() => control.evacuateNode({ reference: nodeId, durationMs }, READ));
    await awaitDepartures(connection, node, options);
  } catch (error) {
    await endEvacuation(connection, nodeId).catch(() => {
      options.report(`Cannot end the evacuation. It ends by itself within ${formatDuration(durationMs)}.`);
    });
    throw error;
  }
}

/** Clears the node's mark, if it has one. Tasks that have moved do not return. */
export async function endEvacuation({ control }: Connection, nodeId: string): Promise<void> {
  await acrossElections(() => control.evacuateNode({ reference: nodeId, durationMs: 0 }, READ));
}

async function awaitDepartures(connection: Connection, node: Node, options: EvacuationOptions): Promise<void> {
  const { timeoutMs, report, ignored = [] } = options;
  const startedAtMs = node.evacuation?.startedAtMs ?? 0;
  const reported = new Map<string, string>();
  await repeat({ pauseMs: POLL_PERIOD_MS, timeoutMs }, async (isLate) => {
    const { departures, nodes } = await acrossElections(() => findAwaited(connection, node, ignored));
    const nameOf = nodeNamer(nodes);
    const [first] = departures;
    if (first === undefined) return true;
    const failed = departures.find((departure) => hasFailed(departure, startedAtMs));
    if (failed !== undefined) throw failureOf(node, failed.task, describeDeparture(failed, nameOf));
    for (const departure of departures.filter(isUnderWay)) {
      const line = `${labelOf(departure.task)}: ${describeDeparture(departure, nameOf, startedAtMs)}`;
      if (reported.get(departure.task.id) !== line) report(line);
      reported.set(departure.task.id, line);
    }
    if (isLate()) {
      const slowest = departures.find(({ task }) => task.desiredState === 'running') ?? first;
      const state = describeDeparture(slowest, nameOf, startedAtMs);
      throw failureOf(node, slowest.task, `after ${formatDuration(timeoutMs)}, ${state}`);
    }
    return undefined;
  });
}

/** The departures to wait for. Once none is under way, the scheduler is asked which of them have nowhere to go. */
async function findAwaited(
  connection: Connection,
  marked: Node,
  ignored: readonly string[],
): Promise<{ readonly departures: readonly Departure[]; readonly nodes: readonly Node[] }> {
  const all = computeDepartures(await survey(connection, marked.id));
  const departures = all.filter(({ task }) => !ignored.includes(task.serviceName));
  const plan =
    departures.length === 0 || departures.some(isUnderWay) ? undefined : await planLoss(connection, marked.id);
  const { nodes } = await listNodes(connection.control);
  if (nodes.find(({ id }) => id === marked.id)?.evacuation === undefined) {
    throw new CliError(
      'failed',
      `${cannotPrepare(marked)}: its evacuation was ended meanwhile. Run the command again.`,
    );
  }
  // After an election, no node takes tasks until it has registered again, so the plan would find no room.
  const isUnsettled = ({ status, meta }: Node): boolean =>
    status.address !== '' && (status.state === 'unknown' || meta.versionIndex > (plan?.versionIndex ?? 0));
  if (plan === undefined || plan.incomplete || nodes.some(isUnsettled)) return { departures, nodes };
  const staying = unreplacedIn(plan);
  return { departures: departures.filter(({ task }) => !staying.has(task.id)), nodes };
}

async function survey({ control }: Connection, nodeId: string): Promise<Survey> {
  const [listed, own] = await Promise.all([listServices(control), listTasks(control, { nodes: [nodeId] })]);
  const services = listed.map(({ service }) => service);
  const present = new Set(own.map(({ serviceId }) => serviceId));
  const ids = services.map(({ id }) => id).filter((id) => present.has(id));
  return { nodeId, services, tasks: ids.length === 0 ? [] : await listTasks(control, { services: ids }) };
}

function planLoss({ control }: Connection, nodeId: string): Promise<PlanChangesResponse> {
  return control.planChanges({ changes: [{ kind: 'node-loss', reference: nodeId }] }, { deadlineMs: PLAN_DEADLINE_MS });
}

function isUnderWay({ task, successor }: Departure): boolean {
  if (task.desiredState !== 'running') return true;
  if (successor === undefined) return false;
  return compareTaskStates(successor.status.state, 'assigned') >= 0 && !isTerminal(successor.status.state);
}

/** Whether a successor of this evacuation has ended by itself, while the task is still needed. */
function hasFailed({ task, successor }: Departure, startedAtMs: number): boolean {
  if (task.desiredState !== 'running' || successor === undefined) return false;
  return (
    successor.meta.createdAtMs >= startedAtMs && ['complete', 'failed', 'rejected'].includes(successor.status.state)
  );
}

/** A successor that ended and was created before `sinceMs` belongs to an earlier attempt. */
function describeDeparture({ task, successor }: Departure, nameOf: (id: string) => string, sinceMs = 0): string {
  if (task.desiredState !== 'running') return 'it has been replaced, and is stopping';
  if (successor === undefined || (isTerminal(successor.status.state) && successor.meta.createdAtMs < sinceMs)) {
    return 'it has no replacement yet';
  }
  const { state, error } = successor.status;
  const subject = successor.nodeId === '' ? 'its replacement' : `its replacement on ${nameOf(successor.nodeId)}`;
  if (state === 'running') return `${subject} runs, but does not serve yet`;
  const verb = state === 'failed' ? 'has' : 'is';
  return `${subject} ${verb} ${state}${error === '' ? '' : ` (${error})`}`;
}

function failureOf(node: Node, task: Task, cause: string): CliError {
  const remedy = `See "swarmctl service ps ${task.serviceName}", remove the cause, and run the command again.`;
  return new CliError('not-converged', `${cannotPrepare(node)}: ${labelOf(task)} has not moved: ${cause}. ${remedy}`);
}

function cannotPrepare(node: Node): string {
  return `Cannot prepare node ${hostnameOf(node)} for a reboot`;
}

function labelOf({ serviceName, slot }: Task): string {
  return `${serviceName}.${slot}`;
}

async function acrossElections<T>(call: () => Promise<T>): Promise<T> {
  const tolerates = (error: unknown): boolean => isTransient(error) || failedWith(error, 'aborted');
  const pace = { pauseMs: POLL_PERIOD_MS, timeoutMs: ELECTION_WAIT_MS, tolerates };
  return (await repeat(pace, async () => ({ answer: await call() }))).answer;
}
