import type { ControlMethods, NodeKeyRotation } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { resolveNodes } from '../../../state/references.ts';
import type { StoreAccess } from '../base/store-access.ts';

/** A node answers as soon as it has decided. */
const DEADLINE_MS = 5_000;

/** Has nodes change their keys for encrypted networks. */
export function keyRotationHandlers(
  access: StoreAccess,
  { selfNodeId, askNode }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'rotateNetworkKeys'>> {
  return {
    rotateNetworkKeys: async (request, context) => {
      const nodes = resolveNodes(await access.read(context), request.nodes, selfNodeId);
      const asked = nodes.map(async ({ id: nodeId }): Promise<NodeKeyRotation> => {
        try {
          const { error } = await askNode(nodeId, { kind: 'rotate-keys' }, DEADLINE_MS, context.signal);
          return { nodeId, error };
        } catch (error) {
          if (!(error instanceof RpcError) || context.signal.aborted) throw error;
          return { nodeId, error: error.message };
        }
      });
      return { nodes: await Promise.all(asked) };
    },
  };
}
