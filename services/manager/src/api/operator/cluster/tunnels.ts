import type { EnginesMethods } from '@skep/contracts';
import { hasWorker, hostnameOf } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { ControlDependencies } from '../base/control-dependencies.ts';

/** How long the node has to connect to its target and to the manager. */
const OPEN_DEADLINE_MS = 5_000;

/** Runs on the leader, which has the nodes' sessions. The tunnel goes to the manager that took the call. */
export function tunnelRequester({
  store,
  selfNodeId,
  askNode,
}: ControlDependencies): RpcHandlers<EnginesMethods>['requestTunnel'] {
  return async ({ tunnelId, target }, { forwardedBy = selfNodeId, signal }) => {
    const node = store.view.get('node', target.nodeId);
    if (node === undefined) throw new RpcError('not-found', `There is no node with the ID "${target.nodeId}".`);
    const name = hostnameOf(node);
    if (!hasWorker(node)) throw new RpcError('failed-precondition', `Node ${name} runs no worker. Start skep-worker.`);
    const managerAddress = store.members().find(({ nodeId }) => nodeId === forwardedBy)?.address ?? '';
    if (managerAddress === '') throw new RpcError('unavailable', 'The manager is not a Raft member yet. Try again.');
    const inquiry = { kind: 'open-tunnel', tunnelId, target, managerAddress } as const;
    const { error } = await askNode(node.id, inquiry, OPEN_DEADLINE_MS, signal);
    if (error !== '') throw new RpcError('unavailable', `Node ${name} reported an error: ${error}.`);
    return {};
  };
}
