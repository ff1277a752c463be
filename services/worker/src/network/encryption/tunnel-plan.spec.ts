import type { ObservedWireguard } from '@skep/adapter-iproute';
import type { NetworkState } from '@skep/contracts';
import { aNodeNetwork } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import {
  choosePaths,
  type EncryptedPeer,
  encryptedPeers,
  isNewestInUse,
  type OwnTunnel,
  planDevice,
  planTunnelRoutes,
  withKeysInUse,
} from './tunnel-plan.ts';

const nowS = 1_764_000_000;
const oldKey = { slot: 0, publicKey: 'old', listenPort: 7790 } as const;
const newKey = { slot: 1, publicKey: 'new', listenPort: 7791 } as const;
const peer: EncryptedPeer = { nodeId: 'n2', meshIndex: 2, address: '10.1.0.2', keys: [oldKey] };
const changing: EncryptedPeer = { ...peer, keys: [newKey, oldKey] };

function tunnel(slot: 0 | 1, handshakes: Readonly<Record<string, number>> = {}): OwnTunnel {
  return { slot, device: `skw${slot}-me`, handshakesAtS: new Map(Object.entries(handshakes)) };
}

describe('the peers of a node', () => {
  it('are those with a task or a block of addresses in an encrypted network of its own', () => {
    const network = { ...aNodeNetwork(), encrypted: true, addressBlocks: [{ nodeId: 'n3', subnet: '10.0.9.16/28' }] };
    const state: NetworkState = {
      version: 1,
      vxlanPort: 7789,
      meshIndex: 1,
      peers: [2, 3, 4, 5].map((meshIndex) => ({
        nodeId: `n${meshIndex}`,
        meshIndex,
        address: meshIndex === 5 ? '' : `10.1.0.${meshIndex}`,
        ...(meshIndex === 2 ? { encryption: { keys: [oldKey], problem: '' } } : {}),
      })),
      networks: [
        { ...network, endpoints: ['n2', 'n5'].map((nodeId) => ({ taskId: nodeId, nodeId, address: '10.0.9.2' })) },
        { ...aNodeNetwork(), endpoints: [{ taskId: 'open', nodeId: 'n4', address: '10.0.8.2' }] },
      ],
      ports: [],
    };
    expect(encryptedPeers(state)).toEqual([peer, { nodeId: 'n3', meshIndex: 3, address: '10.1.0.3', keys: [] }]);
  });
});

describe('a key that its peer has withdrawn', () => {
  const renewed: EncryptedPeer = { ...peer, keys: [newKey] };
  const pathsOf = (peers: readonly EncryptedPeer[], handshakes: Readonly<Record<string, number>>) =>
    choosePaths([tunnel(0, handshakes)], peers, 1).paths;

  it("is kept until this node has switched to the peer's new key", () => {
    const late = withKeysInUse([renewed], [changing], pathsOf([changing], { old: nowS }));
    expect(late).toEqual([{ ...peer, keys: [newKey, oldKey] }]);
    const moved = pathsOf(late, { old: nowS, new: nowS });
    expect(moved.get('n2')?.destination).toBe('10.197.0.2');
    expect(withKeysInUse([renewed], late, moved)).toEqual([renewed]);
  });

  it('is dropped at once if another key has its key slot, or the peer has no key', () => {
    const paths = pathsOf([peer], { old: nowS });
    const third: EncryptedPeer = { ...peer, keys: [{ ...oldKey, publicKey: 'third' }] };
    expect(withKeysInUse([third], [peer], paths)).toEqual([third]);
    expect(withKeysInUse([{ ...peer, keys: [] }], [peer], paths)).toEqual([{ ...peer, keys: [] }]);
  });
});

describe('a device', () => {
  const want = { publicKey: 'mine', keyFile: '/keys/0.key', listenPort: 7790 };
  const asWanted: ObservedWireguard = {
    publicKey: 'mine',
    listenPort: 7790,
    peers: [{ publicKey: 'old', allowedIps: ['10.196.0.2/32'], handshakeAtS: nowS }],
  };
  const known = new Map([['old', '10.1.0.2:7790']]);

  it('that is new is configured with its key file, port and peers', () => {
    const { settings, endpoints } = planDevice(want, [peer], { publicKey: '', listenPort: 0, peers: [] }, new Map());
    expect(settings.join(' ')).toBe(
      'private-key /keys/0.key listen-port 7790 ' +
        'peer old endpoint 10.1.0.2:7790 persistent-keepalive 25 allowed-ips 10.196.0.2/32',
    );
    expect(endpoints).toEqual(known);
  });

  it('that is up to date gets no settings', () => {
    expect(planDevice(want, [peer], asWanted, known).settings).toEqual([]);
  });

  it.each([
    {
      name: 'adds the second key of a peer and keeps the first',
      peers: [changing],
      settings: 'peer new endpoint 10.1.0.2:7791 persistent-keepalive 25 allowed-ips 10.197.0.2/32',
    },
    {
      name: 'removes a withdrawn key before another takes its address',
      peers: [{ ...peer, keys: [{ ...oldKey, publicKey: 'third' }] }],
      settings: 'peer old remove peer third endpoint 10.1.0.2:7790 persistent-keepalive 25 allowed-ips 10.196.0.2/32',
    },
    {
      name: 'updates the endpoint of a peer without resetting its allowed IPs',
      peers: [{ ...peer, address: '10.1.0.9' }],
      settings: 'peer old endpoint 10.1.0.9:7790 persistent-keepalive 25',
    },
  ])('$name', ({ peers, settings }) => {
    expect(planDevice(want, peers, asWanted, known).settings.join(' ')).toBe(settings);
  });
});

describe('the path to a peer', () => {
  it.each([
    {
      name: 'is the only possible one before any handshake',
      tunnels: [tunnel(0)],
      to: peer,
      path: { destination: '10.196.0.2', slot: 0, hasHandshake: false },
    },
    {
      name: 'stays with the old key of a peer until a handshake with its new key',
      tunnels: [tunnel(0, { old: nowS })],
      to: changing,
      path: { destination: '10.196.0.2', slot: 0, hasHandshake: true },
    },
    {
      name: 'switches to the new key of a peer after a handshake',
      tunnels: [tunnel(0, { old: nowS, new: nowS })],
      to: changing,
      path: { destination: '10.197.0.2', slot: 0, hasHandshake: true },
    },
    {
      name: 'uses the old local key while the peer does not know the new one',
      tunnels: [tunnel(1), tunnel(0, { old: nowS })],
      to: peer,
      path: { destination: '10.196.0.2', slot: 0, hasHandshake: true },
    },
    {
      name: 'uses the new local key once the peer knows it',
      tunnels: [tunnel(1, { old: nowS }), tunnel(0, { old: nowS })],
      to: peer,
      path: { destination: '10.196.0.2', slot: 1, hasHandshake: true },
    },
    {
      name: 'uses the newest pair with a handshake when both ends rotate',
      tunnels: [tunnel(1, { old: nowS }), tunnel(0, { old: nowS, new: nowS })],
      to: changing,
      path: { destination: '10.197.0.2', slot: 0, hasHandshake: true },
    },
  ])('$name', ({ tunnels, to, path }) => {
    expect(choosePaths(tunnels, [to], 1).paths.get('n2')).toEqual(path);
  });

  it("has a route to each of the peer's addresses, with the outgoing device's address as source", () => {
    const { routes, isSettled } = choosePaths([tunnel(1, { old: nowS }), tunnel(0, { new: nowS })], [changing], 1);
    expect(isSettled).toBe(false);
    expect(routes).toEqual([
      { destination: '10.197.0.2', device: 'skw0-me', source: '10.196.0.1' },
      { destination: '10.196.0.2', device: 'skw1-me', source: '10.197.0.1' },
    ]);
  });

  it('is settled once each end has one key and a handshake has completed', () => {
    expect(choosePaths([tunnel(0, { old: nowS })], [peer], 1).isSettled).toBe(true);
    expect(choosePaths([tunnel(0)], [peer], 1).isSettled).toBe(false);
  });
});

describe('the older key of a node', () => {
  it.each([
    { name: 'is needed by a peer that has a handshake only with it', newest: {}, older: { old: nowS - 60 }, is: false },
    { name: 'is not needed by one that the newest reaches', newest: { old: nowS }, older: { old: nowS }, is: true },
    { name: 'is kept after a boot, until a peer knows the newest', newest: {}, older: {}, is: false },
  ])('$name', ({ newest, older, is }) => {
    const tunnels = [tunnel(1, newest), tunnel(0, older)];
    const { paths } = choosePaths(tunnels, [peer], 1);
    expect(isNewestInUse(tunnels, [peer], paths, nowS)).toBe(is);
  });

  it('is not needed by a peer that has long fallen silent, once another knows the newest', () => {
    const peers = [peer, { ...peer, nodeId: 'n3', meshIndex: 3, keys: [{ ...oldKey, publicKey: 'live' }] }];
    const tunnels = [tunnel(1, { live: nowS }), tunnel(0, { old: nowS - 600, live: nowS })];
    expect(isNewestInUse(tunnels, peers, choosePaths(tunnels, peers, 1).paths, nowS)).toBe(true);
  });
});

describe('routes into the tunnels', () => {
  const route = { destination: '10.196.0.2', device: 'skw0-me', source: '10.196.0.1' };

  it('are added if missing or on the wrong device, and removed if obsolete', () => {
    const gateway = '';
    const observed = [
      { destination: '10.196.0.2', gateway, device: 'skw1-me', table: 'main' },
      { destination: '10.196.0.7', gateway, device: 'skw0-me', table: 'main' },
      { destination: '10.196.0.1', gateway, device: 'skw0-me', table: 'local' },
    ];
    expect(planTunnelRoutes([route], observed)).toEqual([
      'route replace 10.196.0.2/32 dev skw0-me src 10.196.0.1',
      'route del 10.196.0.7 dev skw0-me',
    ]);
    expect(planTunnelRoutes([route], [{ ...route, gateway, table: 'main' }])).toEqual([]);
  });
});
