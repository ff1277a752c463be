import type { ServiceSpec, TaskSpec } from '@skep/contracts';
import { resolvePort } from './defaults.ts';
import type { ProblemList } from './validation/spec-problem.ts';

/**
 * Networks that every engine has by itself, under the names that Docker gives them: that of the node, the engine's own
 * bridge, and no network at all. No network of the cluster can have these names.
 */
export const PREDEFINED_NETWORKS = ['host', 'bridge', 'none'] as const;
export type PredefinedNetwork = (typeof PREDEFINED_NETWORKS)[number];

/**
 * The predefined network that a task is on. It is then on no network of the cluster: it has no address from us, and its
 * service no virtual one and no name. Undefined for all other tasks.
 */
export function predefinedNetworkOf({ networks }: TaskSpec): PredefinedNetwork | undefined {
  return PREDEFINED_NETWORKS.find((name) => networks[0]?.target === name);
}

export function isPredefinedNetwork(name: string): boolean {
  return PREDEFINED_NETWORKS.some((one) => one === name);
}

/** What is wrong with a service that names a predefined network. */
export function checkPredefinedNetwork(list: ProblemList, { task, endpoint }: ServiceSpec): void {
  const { networks } = task;
  const index = networks.findIndex(({ target }) => isPredefinedNetwork(target));
  const network = networks[index];
  if (network === undefined) return;
  const { target: name, aliases } = network;
  const path = `task.networks[${index}]`;
  list.check(networks.length === 1, `${path}.target`, name, `it alone: who is in network ${name} can be in no other`);
  list.check(aliases.length === 0, `${path}.aliases`, aliases[0], `no alias: nobody asks for names in network ${name}`);
  (endpoint?.ports ?? []).map(resolvePort).forEach((port, at) => {
    const portPath = `endpoint.ports[${at}]`;
    if (name === 'none') list.add(portPath, port.targetPort, 'no published port: nothing leads into network none');
    else if (port.publishMode === 'ingress') {
      list.add(`${portPath}.publishMode`, 'ingress', `host: the routing mesh does not lead into network ${name}`);
    } else if (name === 'host' && port.publishedPort !== port.targetPort) {
      const wanted = `${port.targetPort}: in network host a program has the node's ports itself, and none is mapped`;
      list.add(`${portPath}.publishedPort`, port.publishedPort, wanted);
    }
  });
}
