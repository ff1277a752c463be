import type { NetworkService, NodeNetwork } from '@skep/contracts';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { answerContainerName, answerName } from './zone.ts';

function aService(name: string, over: Partial<NetworkService> = {}): NetworkService {
  return { serviceId: name, name, aliases: [], mode: 'vip', virtualIp: '', backends: [], ...over };
}

function aNetwork(name: string, third: number, services: NetworkService[]): NodeNetwork {
  return {
    ...aNodeNetwork(),
    networkId: name,
    name,
    vni: 4097 + third,
    subnet: `10.0.${third}.0/24`,
    gateway: `10.0.${third}.1`,
    internal: false,
    endpoints: [],
    services,
  };
}

const networks = [
  aNetwork('front', 1, [
    aService('web', { virtualIp: '10.0.1.2', backends: ['10.0.1.11', '10.0.1.12'], aliases: ['www', 'shared'] }),
    aService('shop', { virtualIp: '10.0.1.3', aliases: ['shared'] }),
  ]),
  aNetwork('back', 2, [
    aService('db', { mode: 'dnsrr', backends: ['10.0.2.11', '10.0.2.12'] }),
    aService('web', { virtualIp: '10.0.2.2', backends: ['10.0.2.21'] }),
    aService('empty', { mode: 'dnsrr' }),
  ]),
];

const asker = { networkIds: ['front', 'back'], isConfined: false, stack: '', hasIpv6: true };

describe('answerName', () => {
  it.each([
    { name: 'web', want: ['10.0.1.2'] },
    { name: 'www', want: ['10.0.1.2'] },
    { name: 'web.back', want: ['10.0.2.2'] },
    { name: 'tasks.web', want: ['10.0.1.11', '10.0.1.12'] },
    { name: 'tasks.web.back', want: ['10.0.2.21'] },
    { name: 'db', want: ['10.0.2.11', '10.0.2.12'] },
    { name: 'tasks.db', want: ['10.0.2.11', '10.0.2.12'] },
    { name: 'shared', want: ['10.0.1.2', '10.0.1.3'] },
    { name: 'tasks.shop', want: [] },
    { name: 'empty', want: [] },
  ])('knows $name', ({ name, want }) => {
    expect(answerName(name, asker, networks)).toEqual({ kind: 'known', addresses: want });
  });

  it("searches the asker's networks in its own order", () => {
    const answer = answerName('web', { ...asker, networkIds: ['back', 'front'] }, networks);
    expect(answer).toEqual({ kind: 'known', addresses: ['10.0.2.2'] });
  });

  it('reveals nothing about networks that the asker is not on', () => {
    const outsider = { networkIds: ['front'], isConfined: false, stack: '', hasIpv6: true };
    expect(answerName('db', outsider, networks)).toEqual({ kind: 'unknown-word' });
    expect(answerName('web.back', outsider, networks)).toEqual({ kind: 'elsewhere' });
  });

  it.each([
    { name: 'nobody', want: 'unknown-word' },
    { name: 'web.9', want: 'no-such-name' },
    { name: '_http._tcp.nobody', want: 'no-such-name' },
    { name: '_http._tcp.example.com', want: 'elsewhere' },
    { name: 'tasks.nobody', want: 'no-such-name' },
    { name: '', want: 'no-such-name' },
    { name: 'www.example.com', want: 'elsewhere' },
    { name: '12.1.0.10.in-addr.arpa', want: 'no-such-name' },
    { name: '8.8.8.8.in-addr.arpa', want: 'elsewhere' },
  ])('says $want for "$name"', ({ name, want }) => {
    expect(answerName(name, asker, networks)).toEqual({ kind: want });
  });

  it('forwards no query for a confined asker', () => {
    const confined = { networkIds: ['front'], isConfined: true, stack: '', hasIpv6: true };
    expect(answerName('www.example.com', confined, networks)).toEqual({ kind: 'no-such-name' });
    expect(answerName('8.8.8.8.in-addr.arpa', confined, networks)).toEqual({ kind: 'no-such-name' });
    expect(answerName('web', confined, networks)).toEqual({ kind: 'known', addresses: ['10.0.1.2'] });
  });
});

describe('names of single tasks, stacks and ports', () => {
  const naming = (stack: string, ...ports: [name: string, targetPort: number][]) => ({
    stack,
    ports: ports.map(([name, targetPort]) => ({ name, protocol: 'tcp' as const, targetPort })),
  });
  const endpoint = (address: string, serviceId: string, ...names: string[]) => {
    return { taskId: address, nodeId: 'n1', address, names: { serviceId, names } };
  };
  const shop: NodeNetwork[] = [
    {
      ...aNetwork('front', 1, [
        aService('blue_web', {
          virtualIp: '10.0.1.2',
          backends: ['10.0.1.12', '10.0.1.13'],
          naming: naming('blue', ['http', 80], ['', 9090]),
        }),
        aService('green_web', { virtualIp: '10.0.1.3', naming: naming('green') }),
        aService('web', { virtualIp: '10.0.1.4' }),
        aService('db', { mode: 'dnsrr', backends: ['10.0.1.21'], naming: naming('', ['sql', 5432]) }),
      ]),
      endpoints: [
        endpoint('10.0.1.11', 'blue_web', 'blue_web.1'),
        endpoint('10.0.1.12', 'blue_web', 'blue_web.1', 'Leader'),
        endpoint('10.0.1.13', 'blue_web', 'blue_web.2'),
        endpoint('10.0.1.21', 'db', 'db.1'),
        endpoint('10.0.1.22', 'db', 'db.2'),
      ],
      containers: [{ nodeId: 'n1', address: '10.0.1.99', names: ['debug', 'tool'] }],
    },
  ];
  const of = (stack: string) => ({ networkIds: ['front'], isConfined: false, stack, hasIpv6: true });

  it.each([
    { stack: 'blue', name: 'web', want: ['10.0.1.2'] },
    { stack: 'green', name: 'web', want: ['10.0.1.3'] },
    { stack: '', name: 'web', want: ['10.0.1.4'] },
    { stack: '', name: 'blue_web', want: ['10.0.1.2'] },
    { stack: '', name: 'web.blue', want: ['10.0.1.2'] },
    { stack: '', name: 'web.green.front', want: ['10.0.1.3'] },
    { stack: 'blue', name: 'tasks.web', want: ['10.0.1.12', '10.0.1.13'] },
    { stack: '', name: 'blue_web.1', want: ['10.0.1.12'] },
    { stack: '', name: 'blue_web.2.front', want: ['10.0.1.13'] },
    { stack: '', name: 'leader', want: ['10.0.1.12'] },
    { stack: '', name: 'db.2', want: ['10.0.1.22'] },
    { stack: '', name: 'debug', want: ['10.0.1.99'] },
  ])('$name in stack "$stack" is $want', ({ stack, name, want }) => {
    expect(answerName(name, of(stack), shop)).toEqual({ kind: 'known', addresses: want });
  });

  it.each([
    { name: '_http._tcp.blue_web', want: [['blue_web.front', 80, '10.0.1.2']] },
    { name: '_9090._tcp.blue_web', want: [['blue_web.front', 9090, '10.0.1.2']] },
    {
      name: '_http._tcp.tasks.blue_web',
      want: [
        ['blue_web.1.front', 80, '10.0.1.12'],
        ['blue_web.2.front', 80, '10.0.1.13'],
      ],
    },
    { name: '_sql._tcp.db', want: [['db.1.front', 5432, '10.0.1.21']] },
    { name: '_sql._udp.db', want: [] },
  ])('$name has the SRV targets $want', ({ name, want }) => {
    const answer = answerName(name, of(''), shop);
    const locations = answer.kind === 'known' ? (answer.locations ?? []) : [];
    expect(locations.map(({ target, port, addresses }) => [target, port, ...addresses])).toEqual(want);
  });

  it.each([
    { name: '12.1.0.10.in-addr.arpa', want: ['blue_web.1.front'] },
    { name: '2.1.0.10.in-addr.arpa', want: ['blue_web.front'] },
    { name: '99.1.0.10.in-addr.arpa', want: ['debug.front'] },
  ])('$name has the PTR record $want', ({ name, want }) => {
    expect(answerName(name, of(''), shop)).toEqual({ kind: 'known', addresses: [], names: want });
  });
});

describe('names in a network with IPv6', () => {
  const spread = { virtualIp: '10.0.3.2', backends: ['10.0.3.11'] };
  const naming = { stack: '', ports: [{ name: 'http', protocol: 'tcp' as const, targetPort: 80 }] };
  const dual: NodeNetwork = {
    ...aNetwork('dual', 3, [
      aService('web', { ...spread, naming, ipv6: { virtualIp: 'fd00:3::2', backends: ['fd00:3::b'] } }),
      aService('db', { mode: 'dnsrr', backends: ['10.0.3.12'], ipv6: { virtualIp: '', backends: ['fd00:3::c'] } }),
    ]),
    ipv6: { subnet: 'fd00:3::/64', gateway: 'fd00:3::1' },
    endpoints: [
      {
        taskId: 't1',
        nodeId: 'n1',
        address: '10.0.3.11',
        ipv6Address: 'fd00:3::b',
        names: { serviceId: 'web', names: ['web.1'] },
      },
    ],
  };
  const dualAsker = { networkIds: ['dual'], isConfined: false, stack: '', hasIpv6: true };
  const reverse = (digits: string): string => `${[...digits].reverse().join('.')}.ip6.arpa`;

  it.each([
    { name: 'web', want: ['10.0.3.2', 'fd00:3::2'] },
    { name: 'tasks.web', want: ['10.0.3.11', 'fd00:3::b'] },
    { name: 'db', want: ['10.0.3.12', 'fd00:3::c'] },
    { name: 'web.1', want: ['10.0.3.11', 'fd00:3::b'] },
  ])('resolve to both addresses of $name', ({ name, want }) => {
    expect(answerName(name, dualAsker, [dual])).toEqual({ kind: 'known', addresses: want });
  });

  it('resolve only to IPv4 for a client without a published IPv6 address', () => {
    const single = { ...dualAsker, hasIpv6: false };
    expect(answerName('web', single, [dual])).toEqual({ kind: 'known', addresses: ['10.0.3.2'] });
    expect(answerName('_http._tcp.tasks.web', single, [dual])).toEqual({
      kind: 'known',
      addresses: [],
      locations: [{ target: 'web.1.dual', port: 80, addresses: ['10.0.3.11'] }],
    });
  });

  it('have SRV targets with both addresses', () => {
    const answer = answerName('_http._tcp.tasks.web', dualAsker, [dual]);
    const locations = answer.kind === 'known' ? answer.locations : [];
    expect(locations).toEqual([{ target: 'web.1.dual', port: 80, addresses: ['10.0.3.11', 'fd00:3::b'] }]);
  });

  it.each([
    { digits: `fd000003${'0'.repeat(23)}b`, want: { kind: 'known', addresses: [], names: ['web.1.dual'] } },
    { digits: `fd000003${'0'.repeat(23)}2`, want: { kind: 'known', addresses: [], names: ['web.dual'] } },
    { digits: `fd000003${'0'.repeat(23)}7`, want: { kind: 'no-such-name' } },
    { digits: `20010db8${'0'.repeat(24)}`, want: { kind: 'elsewhere' } },
  ])('have reverse records: $digits', ({ digits, want }) => {
    expect(answerName(reverse(digits), dualAsker, [dual])).toEqual(want);
  });
});

describe('names of stacks that share a network', () => {
  const member = (stack: string, name: string, virtualIp: string, over = {}) =>
    aService(`${stack}_${name}`, { virtualIp, naming: { stack, ports: [] }, ...over });
  const task = (address: string, serviceId: string, names: string[], started = true) => ({
    taskId: `t${address.split('.').at(-1)}`,
    nodeId: 'n1',
    address,
    names: { serviceId, names, started },
  });
  const both = [
    {
      ...aNetwork('shared', 1, [
        aService('foreign', { virtualIp: '10.0.1.2', aliases: ['db', 'sql', 'primary', 'tasks.example.org'] }),
        member('blog', 'db', '10.0.1.3'),
        member('blog', 'cache', '10.0.1.4', { backends: ['10.0.1.11'] }),
      ]),
      endpoints: [task('10.0.1.11', 'blog_cache', ['blog_cache.1', 'db-1'])],
    },
    {
      ...aNetwork('back', 2, [member('shop', 'db', '10.0.2.2', { aliases: ['sql'], backends: ['10.0.2.11'] })]),
      endpoints: [
        task('10.0.2.11', 'shop_db', ['shop_db.1', 'db-1', '0123456789ab']),
        task('10.0.2.12', 'shop_db', ['shop_db.2', 'primary']),
        task('10.0.2.13', 'shop_db', ['shop_db.3'], false),
      ],
    },
  ];

  it.each([
    ['shop', 'db', ['10.0.2.2']],
    ['shop', 'sql', ['10.0.2.2']],
    ['shop', 'tasks.db', ['10.0.2.11']],
    ['shop', 'db-1', ['10.0.2.11']],
    ['shop', 'primary', ['10.0.2.12']],
    ['shop', 'db.shared', ['10.0.1.2']],
    ['shop', 'db.blog', ['10.0.1.3']],
    ['shop', 'db.2', ['10.0.2.12']],
    ['shop', 'cache', ['10.0.1.4']],
    ['', 'tasks.cache', ['10.0.1.11']],
    ['', 'cache.shared', ['10.0.1.4']],
    ['', 'db', ['10.0.1.2']],
    ['', 'shop_db.2.t12', ['10.0.2.12']],
    ['', 'shop_db.2.t12.back', ['10.0.2.12']],
    ['', '0123456789ab', ['10.0.2.11']],
    ['', 'tasks.example.org', ['10.0.1.2']],
    ['shop', 'all-tasks.db', ['10.0.2.11', '10.0.2.12']],
    ['', 'all-tasks.shop_db.back', ['10.0.2.11', '10.0.2.12']],
  ])('in stack "%s", %s is %j in either order of the networks', (stack, name, addresses) => {
    for (const networkIds of [
      ['shared', 'back'],
      ['back', 'shared'],
    ]) {
      expect(answerName(name, { ...asker, stack, networkIds }, both)).toEqual({ kind: 'known', addresses });
    }
  });

  it('lists the healthy tasks in all-tasks when the leader does not say which have started', () => {
    expect(answerName('all-tasks.db', asker, networks)).toEqual(answerName('tasks.db', asker, networks));
  });

  it('does not ask outside for the tasks of an unknown service', () => {
    expect(answerName('all-tasks.nobody', asker, networks)).toEqual({ kind: 'no-such-name' });
  });
});

it.each([
  ['staging', '10.0.1.2'],
  ['shop', '10.0.1.3'],
  ['proxy', '10.0.1.3'],
])('gives the stack %s its own container name, or else the first', (stack, address) => {
  const named = (own, virtualIp, privateContainerName) =>
    aService(`${own}_db`, { virtualIp, naming: { stack: own, ports: [], containerName: 'pg', privateContainerName } });
  const shared = [aNetwork('front', 1, [named('staging', '10.0.1.2', true), named('shop', '10.0.1.3', false)])];
  expect(answerContainerName('pg', { ...asker, stack }, shared).addresses).toEqual([address]);
  expect(answerContainerName('pg', { ...asker, stack, networkIds: [] }, shared)).toBeUndefined();
});
