import type { ControlMethods, Node, NodeRole } from '@skep/contracts';
import { hostnameIn, hostnameOf } from '@skep/objects';
import { unfinishedWorkOn } from '@skep/orchestration';
import { type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import { type StoreView, updateOf } from '@skep/store';
import { presentNode } from '../../../state/presentation.ts';
import { missingWithout } from '../../../cluster/raft/member-choice.ts';
import { memberOfNode } from '../../../state/members.ts';
import { nodeRemovalOf } from '../../../cluster/recovery/removed-nodes.ts';
import { ReplicationError } from '../../../state/replicated-store.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { fromReplicationError } from '../base/errors.ts';
import { resolveNode, resolveNodeToRemove } from '../../../state/references.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';

type NodeRoleMethod = 'promoteNode' | 'demoteNode' | 'removeNode';

/**
 * What operators make of nodes: managers, workers, or nothing any more. Leader only. The desired role is stored before
 * the raft configuration changes, so that an interrupted call can be made again; quorum is judged before anything is
 * stored.
 */
export function nodeRoleHandlers(
  access: StoreAccess,
  dependencies: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, NodeRoleMethod>> {
  const { store, selfNodeId } = dependencies;
  const leaving = new Departure(access, dependencies);
  return {
    promoteNode: async ({ reference }, context) => {
      const { id } = resolveNode(await access.read(context), reference, selfNodeId);
      const node = await access.write(context, (view) => planRole(view, id, 'manager'));
      return { node: presentNode(node, store) };
    },

    demoteNode: async ({ reference }, context) => {
      const view = await access.read(context);
      const { id } = resolveNode(view, reference, selfNodeId);
      await leaving.prepare(view, id, 'demote');
      const node = await access.write(context, (now) => planRole(now, id, 'worker'));
      await leaving.complete(id, context);
      return { node: presentNode(node, store) };
    },

    removeNode: async ({ reference, force }, context) => {
      const view = await access.read(context);
      const node = resolveNodeToRemove(view, { reference, force }, selfNodeId);
      const isMember = store.members().some((member) => member.nodeId === node.id);
      if (!force) refuseLiveNode(node, isMember);
      const items = unfinishedWorkOn(view, node.id, dependencies.clock.wallTimeMs()).map(
        (name) =>
          `${name} may still be running on node ${hostnameOf(node)}, and is no longer kept from starting again. ` +
          'Make sure that it has stopped, or switch the machine off.',
      );
      await leaving.prepare(view, node.id, 'remove');
      await leaving.complete(node.id, context);
      await access.write(context, (now) => planRemoval(now, node.id, force));
      return { nodeId: node.id, ...(items.length > 0 && { warnings: { items } }) };
    },
  };
}

/** How a node leaves the raft configuration, when it is in it. */
class Departure {
  private readonly access: StoreAccess;
  private readonly dependencies: ControlDependencies;

  constructor(access: StoreAccess, dependencies: ControlDependencies) {
    this.access = access;
    this.dependencies = dependencies;
  }

  /** Refuses what would cost the cluster its quorum; a leader that is to leave hands over first, and says so. */
  async prepare(view: StoreView, nodeId: string, verb: 'demote' | 'remove'): Promise<void> {
    const { store, raft } = this.dependencies;
    const member = memberOfNode(store.members(), nodeId);
    if (member === undefined) return;
    const name = hostnameIn(view, nodeId);
    const voters = store.members().filter(({ voter }) => voter);
    if (member.voter && voters.length === 1) {
      throw new RpcError(
        'failed-precondition',
        `Cannot ${verb} ${name}: it is the last manager. Promote another node first.`,
      );
    }
    const missing = missingWithout(store.members(), member.raftId);
    if (missing !== undefined) {
      const names = missing.map(({ nodeId: id, address }) => `${hostnameIn(view, id)} (${address})`).join(', ');
      throw new RpcError(
        'failed-precondition',
        `Cannot ${verb} ${name}: the remaining managers would have no quorum. ` +
          'First restore or remove the unreachable ' +
          `managers: ${names}.`,
      );
    }
    if (store.leadership().leaderRaftId !== member.raftId) return;
    await raft.giveUpLeadership();
    if (store.leadership().role === 'leader') {
      throw new RpcError(
        'unavailable',
        `Cannot ${verb} ${name}: it is the leader, and no other manager could take over. Try again.`,
      );
    }
    throw new RpcError('aborted', `${name} was the leader and has transferred leadership. Try again to ${verb} it.`);
  }

  /** Also of what a join that was repeated has left: it would be counted on for ever. */
  async complete(nodeId: string, context: CallContext): Promise<void> {
    const { store, raft } = this.dependencies;
    try {
      for (const member of store.members().filter((one) => one.nodeId === nodeId)) {
        await raft.removeMember(member.raftId, { deadlineMs: this.access.deadlineMs(context) });
      }
    } catch (error) {
      throw error instanceof ReplicationError ? fromReplicationError(error) : error;
    }
  }
}

function refuseLiveNode(node: Node, isMember: boolean): void {
  const name = hostnameOf(node);
  if (isMember) {
    throw new RpcError(
      'failed-precondition',
      `Cannot remove ${name}: it is a manager. Demote it first, or use --force.`,
    );
  }
  const { state, address } = node.status;
  // A node without an address has never had a worker: nothing of it can be up, now that it manages no more.
  if (state === 'down' || address === '') return;
  // Its worker was stopped on purpose, so the node would not be down for another two minutes.
  if (state !== 'ready' && node.description?.plannedStop !== undefined) return;
  throw new RpcError(
    'failed-precondition',
    `Cannot remove ${name}: it is ${state}. Stop it and wait until it is down, or use --force.`,
  );
}

function planRole(view: StoreView, nodeId: string, role: NodeRole): WritePlan<Node> {
  const before = mustHaveNode(view, nodeId);
  if (before.spec.role === role) return { kind: 'unchanged', result: before };
  const object: Node = { ...before, spec: { ...before.spec, role } };
  return {
    kind: 'change',
    change: updateOf('node', object),
    result: (commit) => objectIn(commit, 'node', nodeId),
  };
}

function planRemoval(view: StoreView, nodeId: string, force: boolean): WritePlan<undefined> {
  const node = mustHaveNode(view, nodeId);
  // The node may have come back since the call began.
  if (!force) refuseLiveNode(node, false);
  return {
    kind: 'change',
    change: nodeRemovalOf(view, node),
    result: () => undefined,
  };
}

function mustHaveNode(view: StoreView, nodeId: string): Node {
  const node = view.get('node', nodeId);
  if (node === undefined) throw new RpcError('not-found', `There is no node with the ID "${nodeId}".`);
  return node;
}
