import { SeededRandom } from '@skep/base';
import { aNodeNetwork, buildTestImage, eventually, Lab } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AgentNode, containerOf, MadeUpCluster, type MadeUpService, type Placement } from './data-plane-lab.ts';
import { mustExec } from '../firewalls.ts';

// A container's tables follow a change by what differs. They must be what they would be if they were loaded whole.

const NETWORK = 'defaultnetwork';
const STEPS = 30;

let lab: Lab;
let node: AgentNode;
let cluster: MadeUpCluster;
let client: Placement;
let replicas: Placement[];

const SERVICES: readonly MadeUpService[] = ['one', 'two', 'three', 'four', 'five'].map((name, index) => ({
  name,
  networkId: NETWORK,
  virtualIp: `10.0.9.${index + 2}`,
}));

beforeAll(async () => {
  const image = await buildTestImage();
  lab = await Lab.create({ name: 'container-tables', hosts: [{ name: 't1', engine: true }], images: [image] });
  node = await AgentNode.start(lab.host('t1'), 1);
  const ipv6 = { subnet: 'fd00:9::/64', gateway: 'fd00:9::1' };
  const network = { ...aNodeNetwork(), networkId: NETWORK, name: 'default', vni: 4097, internal: false, ipv6 };
  const place = { subnet: '10.0.9.0/24', gateway: '10.0.9.1' };
  cluster = new MadeUpCluster([node], image.reference, [{ ...network, ...place }], SERVICES);
  client = cluster.place('one', 1, node, '10.0.9.20');
  await cluster.start(client);
  // They never run: it is about what the client's tables say of them.
  replicas = Array.from({ length: 20 }, (_, index) => {
    const service = SERVICES[index % SERVICES.length]?.name ?? '';
    return cluster.place(service, index + 2, node, `10.0.9.${index + 30}`);
  });
});

afterAll(async () => {
  await lab?.destroy();
});

async function inClient(...argv: string[]): Promise<string> {
  const { State } = await node.host.engine.json<{ State: { Pid: number } }>(
    'GET',
    `/containers/${containerOf(client)}/json`,
  );
  return mustExec(node.host, 'nsenter', '-t', String(State.Pid), '-n', ...argv);
}

/** Chains, sets and maps in order of name: those that came later are listed last. */
async function tables(): Promise<string[]> {
  const listings = await Promise.all(['ip', 'ip6'].map((family) => inClient('nft', 'list', 'table', family, 'skep')));
  return listings.flatMap((listing) => (listing.match(/^\t(?:chain|set|map) [^]*?^\t\}\n/gm) ?? []).toSorted());
}

/** A number that the kernel gives a chain when it is made. */
async function guardHandle(): Promise<string | undefined> {
  return /chain guard \{ # handle (\d+)/.exec(await inClient('nft', '-a', 'list', 'table', 'ip', 'skep'))?.[1];
}

async function changeAtRandom(random: SeededRandom): Promise<void> {
  for (const { task } of replicas) {
    if (!random.chance(0.2)) continue;
    if (!cluster.active.delete(task.id)) cluster.active.add(task.id);
  }
  if (random.chance(0.3)) cluster.services = SERVICES.filter(() => random.chance(0.8));
  if (random.chance(0.2)) {
    const sessionAffinity = random.pick(['none', 'client-address'] as const);
    const balancing = { sessionAffinity, weights: [3, 1, 2, 1, 1] };
    cluster.services = cluster.services.map((service) => (random.chance(0.5) ? service : { ...service, balancing }));
  }
  await cluster.publish();
}

describe("a container's tables", () => {
  it('are after any changes what they would be as a whole', async () => {
    const random = new SeededRandom(5);
    await cluster.publish();
    const handle = await guardHandle();
    for (let step = 1; step <= STEPS; step += 1) {
      await changeAtRandom(random);
      if (step % 10 !== 0) continue;
      const changed = await tables();
      if (step === 10) expect(await guardHandle(), 'the table was replaced').toBe(handle);
      // A table that has gone is loaded whole, by the next change or the next look.
      await inClient('nft', 'flush', 'ruleset');
      if (step === 20) await cluster.publish();
      await node.ask({ do: 'resynchronise' });
      await eventually(async () => expect(await tables()).toEqual(changed), {
        timeoutMs: 15_000,
        what: `the whole tables after ${step} changes`,
      });
    }
  });

  it('are mended when somebody empties a chain that was just changed', async () => {
    cluster.services = SERVICES;
    for (const { task } of replicas) cluster.active.add(task.id);
    await cluster.publish();
    await eventually(async () => expect(await inClient('nft', 'list', 'ruleset')).toContain('service_10_0_9_3'), {
      timeoutMs: 10_000,
      what: 'all services',
    });
    cluster.active.delete(replicas[1]?.task.id ?? '');
    await cluster.publish();
    await inClient('nft', 'flush', 'chain', 'ip', 'skep', 'service_10_0_9_3');
    const isBack = async (): Promise<boolean> => {
      await node.ask({ do: 'resynchronise' });
      return (await inClient('nft', 'list', 'chain', 'ip', 'skep', 'service_10_0_9_3')).includes('dnat');
    };
    await eventually(isBack, { timeoutMs: 15_000, what: 'the rule' });
  });
});
