import type { PublishedPort } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { IPV6 } from '../model/address-family.ts';
import { conflictsAmong, type PublishedPortsInput, planPublishedPorts } from './published-ports.ts';

const port: PublishedPort = {
  protocol: 'tcp',
  publishedPort: 8080,
  targetPort: 80,
  serviceId: 'web',
  backends: [
    { taskId: 'here', nodeId: 'me' },
    { taskId: 'there', nodeId: 'n2' },
    { taskId: 'there-too', nodeId: 'n2' },
    { taskId: 'ended', nodeId: 'me' },
    { taskId: 'unreachable', nodeId: 'n9' },
  ],
};
const input: PublishedPortsInput = {
  ports: [port],
  peerIndexes: new Map([['n2', 2]]),
  localAddresses: new Map([['here', '10.199.0.2']]),
  listeners: [],
  ownListeners: [],
  openBefore: new Set(),
  addressesOfDevice: new Map([
    ['eth0', ['10.1.0.3']],
    ['eth1', ['10.2.0.3', '10.2.0.4']],
  ]),
  hasSctp: true,
  relays: new Map(),
};
const meshPort = {
  protocol: 'tcp',
  publishedPort: 8080,
  targetPort: 80,
  localBackends: [{ taskId: 'here', weight: 1, address: '10.199.0.2' }],
  remoteBackends: [
    { taskId: 'there', weight: 1, meshIndex: 2 },
    { taskId: 'there-too', weight: 1, meshIndex: 2 },
  ],
  staysWithClient: false,
};

describe('planPublishedPorts', () => {
  it('lists local replicas by address and remote ones by node, and omits unreachable ones', () => {
    expect(planPublishedPorts(input)).toEqual({
      ports: [meshPort],
      specificListeners: [],
      obstacles: [],
      takenOver: [],
    });
  });

  it('uses only IPv6 replicas and IPv6 listeners for IPv6', () => {
    const backends = port.backends.map((one, index) => (index === 1 ? one : { ...one, hasIpv6: true }));
    const ipv6: PublishedPortsInput = {
      ...input,
      ports: [{ ...port, backends }],
      localAddresses: new Map([['here', 'fd00::2']]),
      listeners: [{ protocol: 'tcp', address: '::1', port: 8080, inode: 7 }],
      family: IPV6,
    };
    expect(planPublishedPorts(ipv6)).toMatchObject({
      ports: [{ localBackends: [{ address: 'fd00::2' }], remoteBackends: [{ meshIndex: 2 }] }],
      specificListeners: [{ address: '::1' }],
      obstacles: [],
    });
    const listeners = [{ protocol: 'tcp', address: '::', port: 8080, inode: 7 }] as const;
    expect(planPublishedPorts({ ...ipv6, listeners }).ports).toMatchObject([
      { binding: { addresses: [] }, localBackends: [{ address: 'fd00::2' }] },
    ]);
  });

  it('does not open a port over IPv6 if it is bound to a device or an IPv4 address', () => {
    const ports = [{ hostInterface: 'eth0' }, { hostAddress: '10.1.0.3' }];
    const ipv6: PublishedPortsInput = {
      ...input,
      ports: ports.map((given) => ({ ...port, ...given })),
      addressesOfDevice: new Map([['eth0', ['fd00::3']]]),
      family: IPV6,
    };
    expect(planPublishedPorts(ipv6)).toEqual({ ports: [], specificListeners: [], obstacles: [], takenOver: [] });
  });

  it('opens a port bound to an IPv6 address only there, however the address is written', () => {
    const ports = [{ ...port, hostAddress: 'FD00:0::3' }];
    expect(planPublishedPorts({ ...input, ports })).toEqual({
      ports: [],
      specificListeners: [],
      obstacles: [],
      takenOver: [],
    });
    const ipv6: PublishedPortsInput = { ...input, ports, family: IPV6 };
    const addressesOfDevice = new Map([['eth0', ['fd00::3', 'fd00::4']]]);
    expect(planPublishedPorts({ ...ipv6, addressesOfDevice }).ports).toMatchObject([
      { binding: { addresses: ['fd00::3'] } },
    ]);
    expect(planPublishedPorts(ipv6).obstacles).toMatchObject([{ code: 'address-absent' }]);
  });

  it.each([
    { where: 'everywhere', given: {} },
    { where: 'on one address', given: { hostAddress: '10.1.0.3' } },
    { where: 'on a device', given: { hostInterface: 'eth1' } },
  ])('leaves a port open $where to a process on the wildcard address, but still serves peers', ({ given }) => {
    const listener = { protocol: 'tcp', address: '0.0.0.0', port: 8080, inode: 7 } as const;
    const held = { ...port, ...given };
    expect(planPublishedPorts({ ...input, ports: [held], listeners: [listener] })).toEqual({
      ports: [{ ...meshPort, binding: { addresses: [] } }],
      specificListeners: [],
      obstacles: [{ code: 'port-held', port: held, listener }],
      takenOver: [],
    });
  });

  it('leaves one address to a process that serves the port there', () => {
    const listener = { protocol: 'tcp', address: '192.0.2.7', port: 8080, inode: 7 } as const;
    expect(planPublishedPorts({ ...input, listeners: [listener] })).toEqual({
      ports: [meshPort],
      specificListeners: [listener],
      obstacles: [{ code: 'port-held', port, listener }],
      takenOver: [],
    });
  });

  it.each(['0.0.0.0', '10.1.0.3'])(
    'keeps a port that was open before a process listens on %s, and says so',
    (address) => {
      const listener = { protocol: 'tcp', address, port: 8080, inode: 7 } as const;
      const plan = planPublishedPorts({ ...input, listeners: [listener], openBefore: new Set([port]) });
      expect(plan).toEqual({
        ports: [meshPort],
        specificListeners: [],
        obstacles: [{ code: 'late-listener', port, listener }],
        takenOver: [],
      });
      expect(conflictsAmong(plan.obstacles)).toEqual([]);
    },
  );

  it.each([
    { when: 'before', openBefore: [] },
    { when: 'after', openBefore: [port] },
  ])('reports no conflict with a loopback listener that starts $when the port opens', ({ openBefore }) => {
    const listener = { protocol: 'tcp', address: '127.0.0.53', port: 8080, inode: 7 } as const;
    const plan = planPublishedPorts({ ...input, listeners: [listener], openBefore: new Set(openBefore) });
    expect(plan).toEqual({ ports: [meshPort], specificListeners: [listener], obstacles: [], takenOver: [] });
  });

  it("keeps the agent's own sockets reachable without calling them a conflict", () => {
    const own = { protocol: 'udp', address: '10.199.0.1', port: 53, inode: 7 } as const;
    const dns: PublishedPort = { ...port, protocol: 'udp', publishedPort: 53, targetPort: 53 };
    const plan = planPublishedPorts({ ...input, ports: [dns], listeners: [own], ownListeners: [own] });
    expect(plan.obstacles).toEqual([]);
    expect(plan.ports).toHaveLength(1);
    expect(plan.specificListeners).toEqual([own]);
  });

  it('does not confuse protocols', () => {
    const listeners = [{ protocol: 'udp', address: '0.0.0.0', port: 8080, inode: 7 }] as const;
    expect(planPublishedPorts({ ...input, listeners }).ports).toEqual([meshPort]);
  });

  it.each([
    { name: 'the node has', given: { hostAddress: '10.1.0.3' }, binding: { addresses: ['10.1.0.3'] }, codes: [] },
    { name: 'of the loopback', given: { hostAddress: '127.0.0.1' }, binding: { addresses: ['127.0.0.1'] }, codes: [] },
    {
      name: 'that the node lacks',
      given: { hostAddress: '10.9.9.9' },
      binding: { addresses: [] },
      codes: ['address-absent'],
    },
    {
      name: 'of a device',
      given: { hostInterface: 'eth1' },
      binding: { addresses: ['10.2.0.3', '10.2.0.4'], device: 'eth1' },
      codes: [],
    },
    {
      name: 'of a device that the node lacks',
      given: { hostInterface: 'eth7' },
      binding: { addresses: [], device: 'eth7' },
      codes: ['interface-absent'],
    },
  ])('opens a port on an address $name', ({ given, binding, codes }) => {
    const plan = planPublishedPorts({ ...input, ports: [{ ...port, ...given }] });
    expect(plan.ports).toEqual([{ ...meshPort, binding }]);
    expect(plan.obstacles.map(({ code }) => code)).toEqual(codes);
  });

  it('ignores a process on an address that the port is not bound to', () => {
    const listener = { protocol: 'tcp', address: '10.2.0.3', port: 8080, inode: 7 } as const;
    const here = planPublishedPorts({
      ...input,
      ports: [{ ...port, hostAddress: '10.1.0.3' }],
      listeners: [listener],
    });
    expect(here).toMatchObject({ obstacles: [], specificListeners: [] });
  });

  it('omits SCTP ports when the kernel does not support them', () => {
    const plan = planPublishedPorts({ ...input, ports: [{ ...port, protocol: 'sctp' }], hasSctp: false });
    expect(plan.ports).toEqual([]);
    expect(plan.obstacles.map(({ code }) => code)).toEqual(['sctp-unsupported']);
  });

  it('sends PROXY protocol ports to the relay, and has no local backends without one', () => {
    const ports = [{ ...port, proxyProtocol: 'v2' as const }];
    const relay = { address: '10.199.0.1', port: 40_000 };
    const relays = new Map([[8080, relay]]);
    expect(planPublishedPorts({ ...input, ports, relays }).ports).toEqual([{ ...meshPort, relay }]);
    expect(planPublishedPorts({ ...input, ports }).ports[0]?.localBackends).toEqual([]);
  });

  it('passes on weights and session affinity', () => {
    const balancing = { sessionAffinity: 'client-address', weights: [5, 1, 1, 1, 1] } as const;
    const [planned] = planPublishedPorts({ ...input, ports: [{ ...port, balancing }] }).ports;
    expect(planned).toMatchObject({ staysWithClient: true, localBackends: [{ weight: 5 }] });
  });
});
