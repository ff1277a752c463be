import { computeRouteConflicts, describeConflict } from '@skep/allocation';
import type { ControlMethods, Node, NodeEvacuation, NodeSpec, UpdateNodeRequest } from '@skep/contracts';
import { deepEqual, hostnameOf, validateNodeSpec } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type StoreView, updateOf } from '@skep/store';
import { presentNode } from '../../../state/presentation.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { refuseProblems, versionMismatch } from '../base/errors.ts';
import { resolveNode } from '../../../state/references.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';

/** The most route conflicts that are reported for a node. Further ones are likely to have the same cause. */
const WARNINGS_MAX = 20;
/** A forgotten evacuation keeps tasks off its node for no longer than this. */
const EVACUATION_MS_MAX = 24 * 60 * 60 * 1000;

/** Nodes: the machines of the cluster, and what users want of them. */
export function nodeHandlers(
  access: StoreAccess,
  { store, clock, selfNodeId }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'getNode' | 'listNodes' | 'updateNode' | 'evacuateNode'>> {
  return {
    getNode: async (request, context) => {
      const view = await access.read(context, request);
      const node = resolveNode(view, request.reference, selfNodeId);
      return { node: presentNode(node, store), warnings: warningsOf(view, node), ...access.mark(request) };
    },

    listNodes: async (request, context) => {
      const page = await access.readPage(context, request);
      const { items, nextPageToken } = page.cut(page.view.list('node'));
      const nodes = items.map((node) => presentNode(node, store));
      return { nodes, nextPageToken, selfNodeId, ...access.mark(request) };
    },

    updateNode: async (request, context) => {
      const node = await access.write(context, (view) => planUpdate(view, request, clock.wallTimeMs()));
      return { node: presentNode(node, store) };
    },

    evacuateNode: async ({ reference, durationMs }, context) => {
      const node = await access.write(context, (view) =>
        planEvacuation(resolveNode(view, reference, selfNodeId), durationMs, clock.wallTimeMs()),
      );
      return { node: presentNode(node, store) };
    },
  };
}

function planEvacuation(before: Node, durationMs: number, nowMs: number): WritePlan<Node> {
  const { evacuation, ...rest } = before;
  if (durationMs === 0 && evacuation === undefined) return { kind: 'unchanged', result: before };
  const object = durationMs === 0 ? rest : { ...rest, evacuation: newEvacuation(before, durationMs, nowMs) };
  return {
    kind: 'change',
    change: updateOf('node', object),
    result: (commit) => objectIn(commit, 'node', before.id),
  };
}

function newEvacuation(node: Node, durationMs: number, nowMs: number): NodeEvacuation {
  if (durationMs < 0 || durationMs > EVACUATION_MS_MAX) {
    const remedy = `Give at most ${EVACUATION_MS_MAX} (24 hours), or 0 to end the evacuation.`;
    throw new RpcError('invalid-argument', `durationMs: ${durationMs} is out of range. ${remedy}`);
  }
  const bootId = node.description?.bootId;
  if (bootId === undefined) {
    throw new RpcError('failed-precondition', `Cannot evacuate node ${hostnameOf(node)}: it runs no worker.`);
  }
  return { bootId, startedAtMs: nowMs, durationMs };
}

function warningsOf(view: StoreView, { id }: Node): string[] {
  const conflicts = computeRouteConflicts(view).filter(({ node }) => node.id === id);
  return conflicts.slice(0, WARNINGS_MAX).map(describeConflict);
}

function planUpdate(view: StoreView, request: UpdateNodeRequest, nowMs: number): WritePlan<Node> {
  const { nodeId, versionIndex, spec } = request;
  const before = view.get('node', nodeId);
  if (before === undefined) throw new RpcError('not-found', `There is no node with the ID "${nodeId}".`);
  const found = before.meta.versionIndex;
  if (found !== versionIndex) throw versionMismatch({ objectKind: 'node', id: nodeId, wanted: versionIndex, found });
  refuseProblems(validateNodeSpec(spec));
  if (spec.role !== before.spec.role) {
    throw new RpcError(
      'invalid-argument',
      `role: an update cannot change it from "${before.spec.role}" to "${spec.role}". Promote or demote the node.`,
    );
  }
  if (deepEqual(spec, before.spec)) return { kind: 'unchanged', result: before };
  return {
    kind: 'change',
    change: updateOf('node', withNodeSpec(before, spec, nowMs)),
    result: (commit) => objectIn(commit, 'node', nodeId),
  };
}

/** The node with another spec, and with the times that go with its availability. */
export function withNodeSpec(before: Node, spec: NodeSpec, nowMs: number): Node {
  const { drainStartedAtMs, ...rest } = before;
  const wasActive = before.spec.availability === 'active';
  return {
    ...rest,
    spec,
    ...(spec.availability === 'drain' ? { drainStartedAtMs: drainStartedAtMs ?? nowMs } : {}),
    ...(spec.availability === 'active' && !wasActive ? { usableSinceAtMs: nowMs } : {}),
  };
}
