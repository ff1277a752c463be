import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import type { NetworkState, NodeNetwork } from '@skep/contracts';
import { aNodeNetwork, aTask, buildTestImage, eventually, Lab } from '@skep/testing';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AgentNode } from './data-plane-lab.ts';
import { mustExec } from '../firewalls.ts';

const PORT = 7789;

let lab: Lab;
let node: AgentNode;
let image: string;
let version = 0;

beforeAll(async () => {
  const built = await buildTestImage();
  image = built.reference;
  lab = await Lab.create({ name: 'convergence', hosts: [{ name: 'e1', engine: true }], images: [built] });
  node = await AgentNode.start(lab.host('e1'), 1);
});

afterAll(async () => {
  await lab?.destroy();
});

function network(networkId: string, vni: number, subnet: number): NodeNetwork {
  const addresses = { subnet: `10.0.${subnet}.0/24`, gateway: `10.0.${subnet}.1` };
  return aNodeNetwork({ networkId, name: networkId, vni, ...addresses });
}

async function apply(networks: readonly NodeNetwork[]): Promise<void> {
  version += 1;
  const state: NetworkState = { version, vxlanPort: PORT, meshIndex: 1, peers: [], networks, ports: [] };
  await node.applyState(state);
}

async function ip(line: string): Promise<string> {
  return await mustExec(node.host, 'ip', ...line.split(' '));
}

/** Our overlay devices that are up: each tunnel with its VNI and bridge, each bridge with its addresses. */
async function devices(): Promise<string[]> {
  const links = JSON.parse(await ip('-d -j address show up')) as {
    ifname?: string;
    master?: string;
    linkinfo?: { info_data?: { id?: number } };
    addr_info: { family: string; local: string }[];
  }[];
  return links
    .flatMap(({ ifname = '', master, linkinfo, addr_info: addresses }) => {
      if (ifname.startsWith('skv-')) return `${ifname} ${linkinfo?.info_data?.id} ${master}`;
      if (!ifname.startsWith('skb-')) return [];
      return `${ifname} ${addresses.flatMap(({ family, local }) => (family === 'inet' ? local : [])).join()}`;
    })
    .sort();
}

function devicesFor(networks: readonly NodeNetwork[]): string[] {
  return networks
    .flatMap(({ networkId: id, vni, gateway }) => [`skv-${id} ${vni} skb-${id}`, `skb-${id} ${gateway}`])
    .sort();
}

/** Few ids, VNIs and subnets, so that one state mostly reuses those of another. */
const anyNetworks = fc
  .tuple(
    fc.shuffledSubarray(['a', 'b', 'c', 'd'], { minLength: 1, maxLength: 3 }),
    fc.shuffledSubarray([4097, 4098, 4099], { minLength: 3 }),
    fc.shuffledSubarray([1, 2, 3], { minLength: 3 }),
  )
  .map(([ids, vnis, subnets]) => ids.map((id, at) => network(id, vnis[at] ?? 0, subnets[at] ?? 0)));

/** What somebody, or a crash halfway, may have done to a network's devices. */
const DAMAGES: readonly ((id: string) => readonly string[])[] = [
  () => [],
  (id) => [`link del skv-${id}`],
  (id) => [`link del skb-${id}`, `link add skb-${id} type veth`],
  (id) => [`link set skv-${id} nomaster`, `link set skb-${id} down`],
  (id) => [`address add 10.0.77.1/24 dev skb-${id}`, `address add 10.0.77.2/24 dev skb-${id}`],
];

describe('the data plane of a node', () => {
  it('gets from any earlier state to any new one', { timeout: 240_000 }, async () => {
    const reachesNew = async (old: NodeNetwork[], damage: (typeof DAMAGES)[number], wanted: NodeNetwork[]) => {
      await apply(old);
      await expect.poll(devices, { timeout: 15_000 }).toEqual(devicesFor(old));
      const inflict = async () => {
        for (const line of damage(old[0]?.networkId ?? '')) await ip(line);
      };
      // The agent and the engine may still be at work, and create a deleted bridge before the test replaces it.
      await eventually(inflict, { timeoutMs: 15_000, what: 'the damage' });
      await apply(wanted);
      await node.ask({ do: 'resynchronise' });
      await expect.poll(devices, { timeout: 15_000 }).toEqual(devicesFor(wanted));
      await expect.poll(engineSubnets, { timeout: 15_000 }).toEqual(wanted.map(({ subnet }) => subnet).sort());
    };
    const property = fc.asyncProperty(anyNetworks, fc.constantFrom(...DAMAGES), anyNetworks, reachesNew);
    await fc.assert(property, { numRuns: 10, endOnFailure: true });
  });

  it('runs the tasks of other networks while one cannot be set up, names it, and recovers', async () => {
    await apply([]);
    await expect.poll(devices, { timeout: 15_000 }).toEqual([]);
    await ip(`link add foreign type vxlan id 4097 dstport ${PORT}`);
    const [blocked, free] = [taskOn('a', '10.0.1.5'), taskOn('b', '10.0.2.5')];
    await apply([
      { ...network('a', 4097, 1), endpoints: [{ taskId: blocked.id, nodeId: node.nodeId, address: '10.0.1.5' }] },
      { ...network('b', 4098, 2), endpoints: [{ taskId: free.id, nodeId: node.nodeId, address: '10.0.2.5' }] },
    ]);
    expect(await node.startTask(free)).toMatchObject({ status: 'running' });
    const problem = /cannot set up network "a".*id 4097/s;
    await expect(node.startTask(blocked)).rejects.toThrow(problem);
    expect(await node.ask({ do: 'faults' })).toEqual([expect.stringMatching(problem)]);
    await ip('link del foreign');
    const isWell = async () => ((await node.ask({ do: 'faults' })) as string[]).length === 0;
    await eventually(isWell, { timeoutMs: 20_000, what: 'the end of the fault' });
    expect(await node.startTask(blocked)).toMatchObject({ status: 'running' });
  });
});

async function engineSubnets(): Promise<string[]> {
  const request = get({ socketPath: node.host.dockerSocket, path: '/networks' });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const networks = (await json(response)) as {
    Name: string;
    IPAM: { Config: { Subnet: string }[] };
  }[];
  return networks.flatMap(({ Name, IPAM }) => (Name.startsWith('skep-') ? (IPAM.Config[0]?.Subnet ?? '') : [])).sort();
}

function taskOn(networkId: string, address: string) {
  return aTask({
    id: networkId.padEnd(25, '0'),
    nodeId: node.nodeId,
    networks: [{ networkId, address, aliases: [] }],
    spec: { container: { image } },
  });
}
