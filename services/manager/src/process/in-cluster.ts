import { services } from '@skep/contracts';
import type { RpcError, RpcHandlers } from '@skep/ports';

/**
 * Handlers that stand in for those of a cluster the node is not part of yet, so that a process that has just been
 * started answers with what to do instead of "unimplemented".
 */
export function whenInCluster<Methods>(
  serviceName: string,
  current: () => RpcHandlers<Methods> | undefined,
  refusal: () => RpcError,
): RpcHandlers<Methods> {
  const names = Object.keys(services[serviceName] ?? {}) as (keyof Methods)[];
  const gate = (name: keyof Methods): unknown => {
    return (...parameters: unknown[]): unknown => {
      const handlers = current();
      if (handlers === undefined) throw refusal();
      const handler = handlers[name] as (...parameters: unknown[]) => unknown;
      return handler(...parameters);
    };
  };
  return Object.fromEntries(names.map((name) => [name, gate(name)])) as RpcHandlers<Methods>;
}
