import type { ControlMethods, NetworkAttachmentConfig, NodeInquiry, Service } from '@skep/contracts';
import { type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { resolveNetwork, resolveNode, resolveService } from '../../../state/references.ts';
import { planUpdate } from '../services/services.ts';
import type { StoreAccess } from '../base/store-access.ts';

/** How long a node's engine may take to join a container: it is a matter of milliseconds. */
const CONTAINER_DEADLINE_MS = 15_000;

/** Joins services, and containers that are not tasks, to networks, and takes them out again. */
export function networkConnectionHandlers(
  access: StoreAccess,
  dependencies: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'connectNetwork' | 'disconnectNetwork'>> {
  const { clock } = dependencies;
  return {
    connectNetwork: async ({ network, target, node, aliases }, context) => {
      if (node === '') {
        return access.write(context, (view) => {
          const { id: networkId } = resolveNetwork(view, network);
          return planNetworks(view, { reference: target, now: clock.wallTimeMs() }, (present) => [
            ...present.filter((one) => one.target !== networkId),
            { target: networkId, aliases },
          ]);
        });
      }
      await askAboutContainer(access, dependencies, { network, node, context }, (networkId) => ({
        kind: 'connect-container',
        networkId,
        container: target,
        aliases,
      }));
      return {};
    },

    disconnectNetwork: async ({ network, target, node }, context) => {
      if (node === '') {
        return access.write(context, (view) => {
          const { id: networkId, spec } = resolveNetwork(view, network);
          return planNetworks(view, { reference: target, now: clock.wallTimeMs() }, (present, service) => {
            if (!present.some((one) => one.target === networkId)) {
              const names =
                `Service "${service.spec.annotations.name}" is not connected to network ` +
                `"${spec.annotations.name}".`;
              throw new RpcError('failed-precondition', names);
            }
            // Left with none it joins the default network, as every service without one.
            return present.filter((one) => one.target !== networkId);
          });
        });
      }
      await askAboutContainer(access, dependencies, { network, node, context }, (networkId) => ({
        kind: 'disconnect-container',
        networkId,
        container: target,
      }));
      return {};
    },
  };
}

function planNetworks(
  view: StoreView,
  which: { readonly reference: string; readonly now: number },
  change: (present: readonly NetworkAttachmentConfig[], service: Service) => readonly NetworkAttachmentConfig[],
) {
  const service = resolveService(view, which.reference);
  const { spec } = service;
  const networks = change(spec.task.networks, service);
  const changed = { ...spec, task: { ...spec.task, networks } };
  const request = { serviceId: service.id, versionIndex: service.meta.versionIndex, spec: changed };
  return planUpdate(view, request, which.now);
}

async function askAboutContainer(
  access: StoreAccess,
  { selfNodeId, askNode }: ControlDependencies,
  request: { readonly network: string; readonly node: string; readonly context: CallContext },
  inquiryOf: (networkId: string) => NodeInquiry,
): Promise<void> {
  const view = await access.read(request.context);
  const network = resolveNetwork(view, request.network);
  const { name } = network.spec.annotations;
  if (!network.spec.attachable) {
    throw new RpcError(
      'failed-precondition',
      `Network "${name}" is not attachable. For standalone containers, create a network with "--attachable".`,
    );
  }
  const { id: nodeId, description } = resolveNode(view, request.node, selfNodeId);
  const deadlineMs = Math.min(access.deadlineMs(request.context), CONTAINER_DEADLINE_MS);
  const { error } = await askNode(nodeId, inquiryOf(network.id), deadlineMs, request.context.signal);
  if (error !== '') {
    throw new RpcError('failed-precondition', `Node ${description?.hostname || nodeId} reported an error: ${error}.`);
  }
}
