import { mustExist } from '@skep/base';
import type { Node, NodeRole, NodeSpec } from '@skep/contracts';
import { withFreshRead } from '@skep/deploy/control';
import { hostnameOf } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import { listNodes, READ } from '../client/listing.ts';
import { describeFinding, findNetworkErrors } from '../client/network-errors.ts';
import { runsPackage } from './install.ts';
import type { Machine } from './machine.ts';
import { JOINING_NOTE, type MachineFacts } from './machine-facts.ts';
import { SSH_LABEL } from './node-address.ts';
import type { Packages } from './packages.ts';
import { type Steps, waitUntil } from './steps.ts';

/** Tunnels and Raft's connections are up within seconds. What does not answer after this long is closed. */
const CONNECT_MS = 30_000;

export interface AddOptions extends Steps {
  readonly packages: Packages | undefined;
  readonly role: NodeRole | undefined;
  readonly advertiseAddress: string | undefined;
}

/** Takes a member to Ready with its role. A new one gets tasks only when it and the other nodes reach each other. */
export async function admit(
  connection: Connection,
  machine: Machine,
  facts: MachineFacts,
  options: AddOptions,
): Promise<void> {
  const { nodeId } = mustExist(facts.identity, 'the identity of a member');
  const readNode = async (): Promise<Node> => (await connection.control.getNode({ reference: nodeId }, READ)).node;
  const { hostname: subject, isJoining } = facts;
  const member = await readNode();
  const isWorker = roleOf(member) === 'worker';
  if (!isJoining) mustHaveSettings(member, facts, options);
  await changeSpec(connection, nodeId, ({ labels, ...spec }) => ({
    ...spec,
    labels: { ...labels, [SSH_LABEL]: machine.name },
  }));
  const outlook = isJoining && isWorker ? 'It has joined, but is paused and gets no tasks. ' : '';
  const failure = (missing: string): CliError =>
    new CliError('failed', `${subject} is not ready:\n${missing}\n${outlook}Fix that, and run this command again.`);
  await waitUntil(options, { subject, failure, look: async () => whyNotReady(await readNode()) });
  options.progress.note(`${subject}: checking the network`);
  const connecting = { ...options, timeoutMs: Math.min(options.timeoutMs, CONNECT_MS) };
  await waitUntil(connecting, { subject, failure, look: () => findClosedPaths(connection, nodeId) });
  if (options.role === 'manager' && isWorker) await promote(connection, nodeId, subject, options, failure);
  if (isJoining) {
    await changeSpec(connection, nodeId, (spec) => ({ ...spec, availability: 'active' }));
    await machine.run('note that it has joined', `rm -f ${JOINING_NOTE}`);
  }
  const { role, status, spec } = await readNode();
  const availability = spec.availability === 'active' ? '' : ` Its availability is ${spec.availability}.`;
  options.progress.note(`${subject} is ready, as a ${role} at ${status.address}: node ${nodeId}.${availability}`);
}

/** A node keeps the role of manager until its demotion ends, as just after a failed promotion. */
function roleOf({ role, spec }: Node): NodeRole {
  return spec.role === 'worker' ? 'worker' : role;
}

/** Throws CliError if the flags differ from the settings of a fully added node, instead of ignoring them. */
function mustHaveSettings(
  node: Node,
  facts: MachineFacts,
  { role, advertiseAddress, packages, progress }: AddOptions,
): void {
  const name = hostnameOf(node);
  const current = roleOf(node);
  if (role !== undefined && role !== current) {
    const command = `swarmctl node ${role === 'manager' ? 'promote' : 'demote'} ${name}`;
    throw new CliError('failed', `${name} is already a ${current} of the cluster. To change that, run "${command}".`);
  }
  if (advertiseAddress !== undefined && ![node.status.address, node.manager?.address].includes(advertiseAddress)) {
    const remedy = 'To change that, run "swarmctl set-address" on it.';
    throw new CliError('failed', `${name} is already a node at ${node.status.address}. ${remedy}`);
  }
  if (packages !== undefined && !runsPackage(facts, packages.choose(facts.architecture, name))) {
    progress.note(`${name} is already a node, and keeps its build of Skep. See "swarmctl cluster upgrade".`);
  }
}

function whyNotReady({ status, description }: Node): readonly string[] {
  if (status.state !== 'ready') return [`Its state is ${status.state}. See "journalctl -u skep-worker" there.`];
  const faults = description?.faults?.items.filter(({ blocksTasks }) => blocksTasks) ?? [];
  return [description?.engine.problem ?? '', ...faults.map(({ message }) => message)].filter(Boolean);
}

/** The errors of the network that involve a node. A manager that is down is not that node's fault. */
async function findClosedPaths(connection: Connection, nodeId: string): Promise<readonly string[]> {
  const [errors, { nodes }] = await Promise.all([findNetworkErrors(connection), listNodes(connection.control)]);
  const managers = nodes.flatMap(({ id, manager }) => (manager ? [{ id, ...manager }] : []));
  return errors
    .filter((error) => {
      const isOwn = error.nodeId === nodeId || error.peerNodeId === nodeId;
      if (error.code !== 'manager-unreachable') return isOwn;
      const manager = managers.find(({ address }) => address === error.managerAddress);
      return manager?.id === nodeId || (isOwn && manager?.reachability === 'reachable');
    })
    .map(describeFinding);
}

async function promote(
  connection: Connection,
  nodeId: string,
  subject: string,
  steps: Steps,
  failure: (missing: string) => CliError,
): Promise<void> {
  const { control } = connection;
  steps.progress.note(`${subject}: making it a manager`);
  await control.promoteNode({ reference: nodeId }, READ);
  const endMs = performance.now() + CONNECT_MS;
  const look = async (): Promise<readonly string[]> => {
    const { members } = await control.getManagerStatus({}, READ);
    const closed = await findClosedPaths(connection, nodeId);
    const isVoter = members.some((member) => member.nodeId === nodeId && member.voter);
    if (isVoter || closed.length === 0) return isVoter ? closed : ['Its manager has not caught up.'];
    if (performance.now() < endMs) return closed;
    throw failure(`  ${closed.join('\n  ')}`);
  };
  try {
    await waitUntil(steps, { subject, failure, look });
  } catch (error) {
    // The first error matters more. A demotion that fails leaves a learner, which has no vote.
    await withFreshRead(() => control.demoteNode({ reference: nodeId }, READ)).catch(() => undefined);
    throw error;
  }
}

function changeSpec({ control }: Connection, nodeId: string, change: (spec: NodeSpec) => NodeSpec): Promise<unknown> {
  return withFreshRead(async () => {
    const { node } = await control.getNode({ reference: nodeId }, READ);
    return control.updateNode({ nodeId, versionIndex: node.meta.versionIndex, spec: change(node.spec) }, READ);
  });
}
