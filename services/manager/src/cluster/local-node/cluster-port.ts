import { once } from 'node:events';
import { createServer } from 'node:net';
import type { NodeSettings } from '@skep/adapter-state-dir';
import { RpcError } from '@skep/ports';
import { DEFAULT_LISTEN_ADDRESS, DEFAULT_PORT, hostOf, type NodeAddresses } from './addresses.ts';

/** Tried in order when the default is taken, as on a manager of a Docker Swarm. */
const SPARE_PORTS = [7377, 7378, 7379];

type PortSettings = NodeAddresses & Pick<NodeSettings, 'isPortAutomatic'>;

/** Whether another program keeps this one from listening on host:port. */
export async function isAddressTaken(address: string): Promise<boolean> {
  const server = createServer((socket) => socket.destroy());
  try {
    await once(server.listen({ host: hostOf(address).replace(/^\[|\]$/g, ''), port: portOf(address) }), 'listening');
  } catch (error) {
    // The real listener reports every other problem.
    return (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
  }
  await once(server.close(), 'close');
  return false;
}

/**
 * The addresses of a manager that is about to become a member, on a free port. Throws RpcError `failed-precondition`
 * if the operator gave a port and the one to listen on is taken.
 */
export async function chooseClusterPort(
  { listenAddress, advertiseAddress, isPortAutomatic }: PortSettings,
  isTaken: (address: string) => Promise<boolean>,
): Promise<NodeAddresses> {
  const wanted = listenAddress || DEFAULT_LISTEN_ADDRESS;
  if (!(await isTaken(wanted))) return { listenAddress, advertiseAddress };
  for (const port of isPortAutomatic === true ? SPARE_PORTS : []) {
    const spare = onPort({ listenAddress, advertiseAddress }, port);
    if (!(await isTaken(spare.listenAddress))) return spare;
  }
  throw new RpcError(
    'failed-precondition',
    `Cannot listen on ${wanted}: another program, such as Docker Swarm, uses the port. ` +
      'Give a free port in --listen-addr and --advertise-addr, or no port in either.',
  );
}

/** Tells the operator about a port that they did not choose and would not expect. */
export function portWarnings({ advertiseAddress, isPortAutomatic }: PortSettings): readonly string[] {
  const port = portOf(advertiseAddress);
  if (isPortAutomatic !== true || port === DEFAULT_PORT) return [];
  return [
    `Port ${DEFAULT_PORT} is in use by another program, such as Docker Swarm, so this manager uses port ${port}. ` +
      `Other nodes and clients must be able to reach ${advertiseAddress}.`,
  ];
}

export function onPort({ listenAddress, advertiseAddress }: NodeAddresses, port: number): NodeAddresses {
  return {
    listenAddress: `${hostOf(listenAddress || DEFAULT_LISTEN_ADDRESS)}:${port}`,
    advertiseAddress: `${hostOf(advertiseAddress)}:${port}`,
  };
}

export function portOf(address: string): number {
  return Number(address.split(':').at(-1));
}
