import { expect, it } from 'vitest';
import { containerPortsOf, findOrphanedPorts } from './orphaned-ports.ts';

const port = (index, more) => ({ name: `veth000000${index}`, index, master: 'br', isPeerElsewhere: true, ...more });

it.each([
  ['a dead container', [port(2)], { task: 1 }, [2]],
  ['a task that the engine does not list', [port(2)], {}, [2]],
  ['a container that is no task', [port(2), port(3)], { task: 1, plain: 2 }, [3]],
  ['a container that is starting', [port(2), port(3)], { task: 1, starting: 0 }, []],
  ['a container whose port is not found', [port(2), port(3)], { task: 1, plain: 9 }, []],
  ['a device that is in no container yet', [port(2, { isPeerElsewhere: undefined })], { task: 1 }, []],
  ["a user's own device", [port(2, { name: 'capture0' })], { task: 1 }, []],
])('finds the orphaned ports of a bridge with %s', async (_, others, pids, orphans) => {
  const parts = {
    containers: { running: () => [{ containerId: 'task', pid: 1, addresses: { net: '10.0.0.2' } }] },
    engine: { networkContainers: async () => Object.keys(pids), inspectContainer: async (id) => ({ pid: pids[id] }) },
    host: { containerDevices: async (pid) => [{ peerIndex: pid }] },
  };
  const found = await findOrphanedPorts(parts, 'net', containerPortsOf([port(1), ...others], 'br'));
  expect(found.map(({ index }) => index)).toEqual(orphans);
});
