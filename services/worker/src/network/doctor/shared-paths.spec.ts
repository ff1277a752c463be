import { expect, it } from 'vitest';
import { computeSharedPaths } from './shared-paths.ts';

const on = (...nodeIds) => nodeIds.map((nodeId) => ({ nodeId }));
const network = (parts) => ({ endpoints: [], containers: [], addressBlocks: [], ...parts });
const peers = ['b', 'c'].map((nodeId, index) => ({ nodeId, meshIndex: index + 2, address: `10.0.0.${index + 2}` }));

it.each([
  ['nothing', {}, []],
  ['a network with tasks of both', { networks: [network({ endpoints: on('a', 'b', 'b') })] }, ['to b 7789']],
  ['a network with a container', { networks: [network({ endpoints: on('c'), containers: on('a') })] }, ['to c 7789']],
  ['a network without a task here', { networks: [network({ endpoints: on('b'), addressBlocks: on('a') })] }, []],
  ['an encrypted network', { networks: [network({ endpoints: on('a', 'c'), encrypted: true })] }, ['to c 7790,7791']],
  ['a port published elsewhere', { ports: [{ backends: on('b') }] }, ['to b 7789']],
  ['a port published here too', { ports: [{ backends: on('a', 'b') }] }, ['to b 7789', 'from c 7789']],
  ['a route of its proxy', { routing: { ports: [], backends: [{ tasks: on('c') }] } }, ['to c 7789']],
  ['a routed task', { routing: { ports: [{}], backends: [] } }, ['from b 7789', 'from c 7789']],
  ['an encrypted cluster', { encryptionStage: 2, ports: [{ backends: on('b') }] }, ['to b 7790,7791']],
  ['no mesh index yet', { meshIndex: 0, ports: [{ backends: on('b') }] }, []],
])('finds the paths of a node with %s', (_name, parts, expected) => {
  const paths = computeSharedPaths({ meshIndex: 1, vxlanPort: 7789, peers, networks: [], ports: [], ...parts }, 'a');
  expect(paths.map(({ sends, nodeId, udpPorts }) => `${sends ? 'to' : 'from'} ${nodeId} ${udpPorts.join()}`)).toEqual(
    expected,
  );
});
