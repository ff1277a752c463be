import type { Node } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import { CliError, isFailedCall } from '../cli/cli-error.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { sortByName } from '../output/formatting/selection.ts';
import { parseSshUrl } from '../ssh/address.ts';
import { KeptLogins } from '../ssh/kept-logins.ts';
import { mustBeAdmin } from './admin.ts';
import { type ClusterHealth, findObstacles, isSwitchedOff, readHealth } from './cluster-health.ts';
import { type GateOptions, HealthGate, type Settled } from './health-gate.ts';
import { untilAptIsFree } from './install.ts';
import { Lease } from './lease.ts';
import { Machine, type Target } from './machine.ts';
import type { MachineFacts } from './machine-facts.ts';
import { findWrongMachine, sshAddressOf } from './node-address.ts';
import type { Steps } from './steps.ts';

/** A cluster that is unhealthy before anything was done gets only this long. */
const FIRST_CHECK_MS = 60_000;

export interface RollingOptions extends GateOptions {
  readonly sshUser: string | undefined;
  readonly isDryRun: boolean;
}

export interface Survey {
  readonly health: ClusterHealth;
  readonly targets: readonly Target[];
}

/** What is done to the machines, one at a time. */
export interface Operation extends Settled {
  /** As in "The upgrade stopped". */
  readonly noun: string;
  /** The machines that need it. */
  readonly pending: readonly Target[];
  /** Lines that say what will happen to one. */
  describe(target: Target, connection: Connection): Promise<readonly string[]>;
  /** Before the first machine. It disturbs nothing. */
  prepare(): Promise<void>;
  /** Resolves when the machine's daemons have started again. */
  act(target: Target): Promise<void>;
  /** After the last machine, with a healthy cluster. Returns what was done, and then any advice. */
  finish(connection: Connection): Promise<readonly string[]>;
}

/**
 * The loop of `cluster upgrade` and `cluster reboot`: check the cluster, act on one machine, and wait until all is
 * healthy again. It reads what is left to do from the machines, so running it again continues.
 */
export async function roll<O extends RollingOptions>(
  given: O,
  plan: (survey: Survey, options: O) => Operation,
): Promise<void> {
  const kept = new KeptLogins();
  const options = { ...given, endpoint: { ...given.endpoint, kept } };
  const { endpoint, progress, ignored } = options;
  const machines: Machine[] = [];
  const lease = new Lease();
  try {
    const survey = await surveyCluster(options, machines, lease);
    const operation = plan(survey, options);
    await withConnection(endpoint, (connection) => announce(connection, survey, operation, options));
    if (options.isDryRun) return;
    const gate = new HealthGate(survey.targets, options);
    let health = await begin(operation, gate, options);
    for (let left = operation.pending; ; ) {
      const [target, ...rest] = inOrder(left, health);
      if (target === undefined) break;
      health = await rollOne(target, operation, gate, options).catch((error: unknown) => {
        throw stoppedAt(target, rest, operation, error);
      });
      left = rest;
    }
    const verdict = ignored.length === 0 ? 'is healthy' : `is healthy, not counting ${ignored.join(', ')}`;
    const [done, ...advice] = await withConnection(endpoint, (connection) => operation.finish(connection));
    progress.note([done, `The cluster ${verdict}.`, ...advice].join(' '));
    for (const node of health.nodes.filter(isSwitchedOff)) progress.note(describeSkipped(node));
  } finally {
    lease.end();
    kept.close();
    for (const machine of machines) machine.close();
  }
}

/** Workers first, so that a fault shows where it costs least, and the leader last, so that there is one election. */
export function inOrder(targets: readonly Target[], { nodes }: Pick<ClusterHealth, 'nodes'>): readonly Target[] {
  const rankOf = ({ node }: Target): number => {
    const { manager } = nodes.find(({ id }) => id === node.id) ?? node;
    return manager === undefined ? 0 : 1 + Number(manager.leader);
  };
  return sortByName(targets, ({ name }) => name).toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** Logs in to every machine, makes sure that it is its node, and takes its lease. */
async function surveyCluster(options: RollingOptions, machines: Machine[], lease: Lease): Promise<Survey> {
  const { endpoint, sshUser, ignored } = options;
  const { health, reachedAt } = await withConnection(endpoint, async (connection) => {
    await mustBeAdmin(connection);
    return { health: await readHealth(connection), reachedAt: connection.address };
  }).catch((cause: unknown) => {
    if (!isFailedCall(cause) || cause.code === 'permission-denied') throw cause;
    const remedy = 'If a manager is locked since its restart, run "swarmctl --host ssh://USER@HOST cluster unlock".';
    throw new CliError('failed', `${cause.message}\n${remedy}`, { cause });
  });
  const unknown = ignored.find(
    (name) => !health.services.some(({ service }) => service.spec.annotations.name === name),
  );
  if (unknown !== undefined) {
    throw new CliError('usage', `--ignore-service: there is no service "${unknown}". See "swarmctl service ls".`);
  }
  const fallbackUser = parseSshUrl(reachedAt)?.address.user ?? '';
  const targets: Target[] = [];
  for (const node of health.nodes.filter((one) => !isSwitchedOff(one))) {
    const machine = new Machine(sshAddressOf(node, sshUser, fallbackUser), (line) => options.progress.note(line));
    machines.push(machine);
    targets.push({ node, name: hostnameOf(node), machine, facts: await readFactsOf(node, machine) });
  }
  if (options.isDryRun) return { health, targets };
  for (const { machine } of targets) await lease.take(machine, options);
  // The command that held the lease may have changed the machines.
  const leased: Target[] = [];
  for (const target of targets) leased.push({ ...target, facts: await target.machine.readFacts() });
  return { health, targets: leased };
}

async function readFactsOf(node: Node, machine: Machine): Promise<MachineFacts> {
  const name = hostnameOf(node);
  const remedy =
    node.status.state === 'down'
      ? `Node ${name} is down. Bring it back, or drain or remove it.`
      : `If node ${name} has another SSH address, use --ssh-user, or save it with "swarmctl node add USER@HOST".`;
  const facts = await machine.readFacts().catch((cause: unknown) => {
    throw cause instanceof CliError ? new CliError(cause.code, `${cause.message}\n${remedy}`, { cause }) : cause;
  });
  const wrong = findWrongMachine(node, facts);
  if (wrong === undefined) return facts;
  throw new CliError('failed', `${machine.name} is not node ${name}: ${wrong}.\n${remedy}`);
}

async function announce(
  connection: Connection,
  { health }: Survey,
  operation: Operation,
  { progress, ignored, isDryRun }: RollingOptions,
): Promise<void> {
  const managerCount = health.managers.members.length;
  const ordered = inOrder(operation.pending, health);
  for (const [index, target] of ordered.entries()) {
    const [first, ...details] = await operation.describe(target, connection);
    const { manager } = target.node;
    const role = manager === undefined ? 'worker' : manager.leader ? 'leader' : 'manager';
    const pause = manager !== undefined && managerCount < 3 ? ['The cluster takes no changes meanwhile.'] : [];
    progress.note(`${index + 1}. ${target.name} (${role}, ${target.machine.name}): ${first}`);
    for (const detail of [...details, ...pause]) progress.note(`   ${detail}`);
  }
  if (!isDryRun) return;
  if (ordered.length === 0) progress.note(`No machine needs the ${operation.noun}.`);
  for (const node of health.nodes.filter(isSwitchedOff)) progress.note(describeSkipped(node));
  for (const obstacle of findObstacles(health, ignored)) progress.note(`It would not start now. ${obstacle}`);
}

function describeSkipped(node: Node): string {
  return `Node ${hostnameOf(node)} is left out, because it is drained and down.`;
}

/** Returns the cluster's state just before the first machine. */
async function begin(operation: Operation, gate: HealthGate, options: RollingOptions): Promise<ClusterHealth> {
  const health = await gate.wait({
    subject: 'Cluster',
    timeoutMs: Math.min(options.timeoutMs, FIRST_CHECK_MS),
    problem: 'The cluster is not healthy, so no machine was changed',
    settled: operation,
  });
  if (operation.pending.length > 0) await operation.prepare();
  return health;
}

async function rollOne(target: Target, operation: Operation, gate: HealthGate, steps: Steps): Promise<ClusterHealth> {
  const { name: subject, node, machine } = target;
  const wait = { subject, timeoutMs: steps.timeoutMs, problem: 'The cluster did not become healthy in time' };
  await untilAptIsFree(machine, subject, steps);
  // Preparations take time, in which another machine may have failed.
  const health = await gate.wait(wait);
  // Read now: once the manager has restarted, there may be no quorum to ask.
  const key = node.manager === undefined ? '' : await gate.readUnlockKey();
  if (key !== '' && health.managers.members.length < 3) {
    const command = `swarmctl --host ssh://${machine.name} cluster unlock`;
    steps.progress.note(`${subject}: if this command ends early, the cluster has no quorum until you run "${command}"`);
  }
  await operation.act(target);
  if (key !== '') await gate.unlock(target, key);
  const after = await gate.wait({ ...wait, settled: operation });
  steps.progress.note(`${subject}: healthy`);
  return after;
}

function stoppedAt(target: Target, rest: readonly Target[], { noun }: Operation, error: unknown): unknown {
  if (!(error instanceof CliError) && !isFailedCall(error)) return error;
  const untouched = rest.length === 0 ? '' : ` Not begun: ${rest.map(({ name }) => name).join(', ')}.`;
  const outlook = `The ${noun} stopped at ${target.name}.${untouched} Run the command again to continue.`;
  return new CliError(error instanceof CliError ? error.code : 'failed', `${error.message}\n${outlook}`, {
    cause: error,
  });
}
