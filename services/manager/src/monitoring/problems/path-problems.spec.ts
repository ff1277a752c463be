import { aNode } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { controlFixture } from '../../../testing/control-fixture.ts';
import { computeProblems } from './problems.ts';

const vxlan = (peer, sends = true) => ({ nodeId: `id${peer}`, udpPorts: [7789], sends });
const wireguard = (peer) => ({ nodeId: `id${peer}`, udpPorts: [7790, 7791], sends: true });
const node = (number, items, state = 'ready') =>
  aNode({
    id: `id${number}`,
    status: { state, address: `10.0.0.${number}` },
    description: { hostname: `n${number}`, ...(items && { silentPaths: { items } }) },
  });

function problemsOf(nodes) {
  const { store } = controlFixture();
  for (const object of nodes) store.seed({ action: 'create', kind: 'node', object });
  return computeProblems(store.view, { hasLeader: true, members: [] }, 0).filter(({ kind }) => kind === 'node-fault');
}

it('names both nodes and the port in one problem', () => {
  expect(problemsOf([node(2, [vxlan(1, false)]), node(1, [vxlan(2)])])).toMatchObject([
    {
      severity: 'error',
      title: 'Nodes n1 and n2 cannot reach each other',
      reason:
        'Traffic between them is lost. In both directions, open 7789/udp between n1 (10.0.0.1) and n2 (10.0.0.2).',
      command: 'swarmctl doctor network --node id1 --node id2',
    },
  ]);
});

it.each([
  ['WireGuard alone', [wireguard(1)], 'ready', ['7790/udp, 7791/udp']],
  ['both tunnels', [vxlan(1), wireguard(1)], 'ready', ['7789/udp, 7790/udp, 7791/udp']],
  ['the same after an election', [vxlan(1)], 'unknown', ['7789/udp']],
  ['nothing', undefined, 'ready', []],
  ['another node', [vxlan(3)], 'ready', []],
  ['a path on which neither sends', [vxlan(1, false)], 'ready', []],
  ['the same, but is down', [vxlan(1)], 'down', []],
  ['the same, but is disconnected', [vxlan(1)], 'disconnected', []],
])('names the ports to open when the other end reports %s', (_name, items, state, expected) => {
  const problems = problemsOf([node(1, [vxlan(2, false), wireguard(2), vxlan(9)]), node(2, items, state)]);
  expect(problems.map(({ reason }) => /open (.*) between/.exec(reason)[1])).toEqual(expected);
});

it('sums up many pairs in one problem', () => {
  const numbers = [1, 2, 3, 4, 5];
  const others = (own) => numbers.filter((number) => number !== own).map((number) => vxlan(number));
  expect(problemsOf(numbers.map((own) => node(own, others(own))))).toMatchObject([
    {
      title: '10 pairs of nodes cannot reach each other',
      reason: expect.stringMatching(/between n2 \S+ and n3 \S+; and 5 more\.$/),
    },
  ]);
});
