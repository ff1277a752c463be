import { services } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';

/**
 * Handlers that stand in for those of a cluster the node is not part of yet, so that a process that has just been
 * started answers with what to do instead of "unimplemented". `refusal` is why a node
 * that is part of one takes no part. While it `isStarting`, the failure is one that waiting clients retry.
 */
export function whenInCluster<Methods>(
  serviceName: string,
  current: () => RpcHandlers<Methods> | undefined,
  refusal: () => string,
  isStarting: () => boolean,
): RpcHandlers<Methods> {
  const names = Object.keys(services[serviceName] ?? {}) as (keyof Methods)[];
  const gate = (name: keyof Methods): unknown => {
    return (...parameters: unknown[]): unknown => {
      const handlers = current();
      if (handlers === undefined) {
        if (isStarting()) throw new RpcError('unavailable', 'This manager is starting. Try again.');
        throw new RpcError(
          'failed-precondition',
          refusal() ||
            'This node is not part of a cluster. Run "swarmctl init" to create one, or "swarmctl join" to join one.',
        );
      }
      const handler = handlers[name] as (...parameters: unknown[]) => unknown;
      return handler(...parameters);
    };
  };
  return Object.fromEntries(names.map((name) => [name, gate(name)])) as RpcHandlers<Methods>;
}
