import type { ServiceSpec, TaskSpec } from '@skep/contracts';
import { resolvePort } from '../specs/defaults.ts';
import type { ProblemList } from '../validation/spec-problem.ts';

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
  list.check(
    networks.length === 1,
    `${path}.target`,
    name,
    `no other networks, because network ${name} cannot be combined with them`,
  );
  list.check(
    aliases.length === 0,
    `${path}.aliases`,
    aliases[0],
    `no alias, because network ${name} has no service discovery`,
  );
  (endpoint?.ports ?? []).map(resolvePort).forEach((port, at) => {
    const portPath = `endpoint.ports[${at}]`;
    if (name === 'none')
      list.add(portPath, port.targetPort, 'no published port, because network none has no connectivity');
    else if (port.publishMode === 'ingress') {
      list.add(`${portPath}.publishMode`, 'ingress', `host, because the routing mesh does not reach network ${name}`);
    } else if (name === 'host' && port.publishedPort !== port.targetPort) {
      const wanted = `${port.targetPort}, because network host uses the node's ports directly, without mapping`;
      list.add(`${portPath}.publishedPort`, port.publishedPort, wanted);
    }
  });
}
