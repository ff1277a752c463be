import type { Config, Network, Node, Service, Task } from '@skep/contracts';
import {
  formatFile,
  formatNetwork,
  formatNode,
  formatService,
  formatTask,
  NetworkIndex,
  rootOfNode,
} from '@skep/docker-api';
import type { Connection } from '../../client/connection.ts';
import { listNetworks, READ } from '../../client/listing.ts';

/** Docker's fields that are maps, in which any key may be missing. */
const MAPS = /^(Labels|Options|Sysctls|Containers)$/;

/** The objects as `docker inspect` shows them; undefined for a kind that Docker does not have. */
export async function asDockerObjects(
  control: Connection['control'],
  messageName: string,
  objects: readonly unknown[],
): Promise<readonly object[] | undefined> {
  switch (messageName) {
    case 'Service':
    case 'Task': {
      const networks = new NetworkIndex(await listNetworks(control));
      return objects.map((object) =>
        messageName === 'Task' ? formatTask(object as Task, networks) : formatService(object as Service, networks),
      );
    }
    case 'Node': {
      const { cluster } = await control.getCluster({}, READ);
      return objects.map((object) => formatNode(object as Node, rootOfNode(object as Node, cluster.rootCa)));
    }
    case 'Network':
      return objects.map((object) => formatNetwork(object as Network));
    case 'Secret':
    case 'Config':
      return objects.map((object) => formatFile(object as Config));
    default:
      return undefined;
  }
}

/** The value at one of Docker's paths, which is undefined if it is not set. Undefined when there is no such path. */
export function findDockerField(object: unknown, path: readonly string[]): { readonly value: unknown } | undefined {
  let value = object;
  for (const [depth, step] of path.entries()) {
    if (value === undefined || value === null) return { value: undefined };
    if (typeof value !== 'object') return undefined;
    const isItem = Array.isArray(value) ? /^\d+$/.test(step) : MAPS.test(path[depth - 1] ?? '');
    if (!Object.hasOwn(value, step)) return isItem ? { value: undefined } : undefined;
    value = (value as Readonly<Record<string, unknown>>)[step];
  }
  return { value };
}
