import { services } from '@skep/contracts';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { arbitraryMessage } from '../testing/arbitrary-messages.ts';
import { decode, encode } from './codec.ts';
import { methodsOf } from './contract.ts';

describe('a codec', () => {
  it('never changes the value it writes', () => {
    fc.assert(
      fc.property(arbitraryMessage('Service'), (value) => {
        const before = structuredClone(value);
        encode('Service', value);
        expect(value).toStrictEqual(before);
      }),
    );
  });

  it('refuses what is cut off or damaged, or reads a message from it, and nothing else happens', () => {
    fc.assert(
      fc.property(arbitraryMessage('Service'), fc.nat(), fc.nat({ max: 255 }), fc.boolean(), (value, at, byte, cut) => {
        const bytes = encode('Service', value);
        const place = at % bytes.length;
        const damaged = cut ? bytes.subarray(0, place) : Buffer.from(bytes).fill(byte, place, place + 1);
        try {
          expect(decode('Service', damaged)).toBeTypeOf('object');
        } catch (error) {
          expect(error).toMatchObject({ name: 'RpcError', code: 'invalid-argument' });
        }
      }),
      { numRuns: 500 },
    );
  });

  it('passes over fields it does not know, of every wire type', () => {
    const unknown = [
      [0xf8, 0x3f, 0x96, 0x01],
      [0xf9, 0x3f, 1, 2, 3, 4, 5, 6, 7, 8],
      [0xfa, 0x3f, 2, 0xff, 0xff],
      [0xfd, 0x3f, 1, 2, 3, 4],
    ].flat();
    const bytes = Buffer.concat([Buffer.from(unknown), encode('StaleRead', decode('StaleRead', new Uint8Array()))]);
    expect(decode('StaleRead', bytes)).toEqual(decode('StaleRead', new Uint8Array()));
  });

  it('writes messages larger than what it started with', () => {
    const data = new Uint8Array(300_000).fill(7);
    expect(decode('SendSnapshotRequest', encode('SendSnapshotRequest', { data }))).toMatchObject({ data });
  });

  it('keeps an entry of a map whatever its key is', () => {
    const labels = Object.fromEntries([['__proto__', 'x']]);
    const read = decode('Annotations', encode('Annotations', { name: 'a', labels })) as { labels: object };
    expect(Object.entries(read.labels)).toEqual([['__proto__', 'x']]);
  });

  it('holds bytes as plain Uint8Array, whose slice copies', () => {
    const chunk = decode('SendSnapshotRequest', encode('SendSnapshotRequest', { data: new Uint8Array([1, 2]) }));
    expect(Object.getPrototypeOf((chunk as { data: object }).data)).toBe(Uint8Array.prototype);
  });

  it.each([
    [
      'a required message',
      'CreateServiceRequest',
      {},
      'CreateServiceRequest.spec is missing: ServiceSpec is required.',
    ],
    [
      'a required enum',
      'NodeSpec',
      { availability: 'active' },
      'NodeSpec.role is missing: one of worker, manager is required.',
    ],
    [
      'an unknown enum member',
      'NodeSpec',
      { role: 'boss', availability: 'active' },
      'NodeSpec.role is "boss": one of worker, manager is required.',
    ],
    [
      'an unknown kind',
      'ServiceMode',
      { kind: 'batch' },
      /^ServiceMode\.kind is "batch": one of replicated, global,? .*is required\.$/,
    ],
    [
      'an unsafe integer',
      'RaftHeartbeat',
      { term: 2 ** 53 },
      'RaftHeartbeat.term is "9007199254740992": an integer from 0 to 9007199254740991 is required.',
    ],
    [
      'a fraction',
      'Placement',
      { maxReplicasPerNode: 1.5 },
      'Placement.maxReplicasPerNode is "1.5": an integer from 0 to 4294967295 is required.',
    ],
    [
      'a negative count',
      'ReplicatedMode',
      { replicas: -1 },
      /^ReplicatedMode\.replicas is "-1": an integer from 0 to \d+ is required\.$/,
    ],
    ['a number for a name', 'Annotations', { name: 7 }, 'Annotations.name is "7": a string is required.'],
  ])('refuses to write %s, naming the field', (_what, name, value, message) => {
    expect(() => encode(name, value)).toThrow(message);
  });

  it.each([
    [
      'without a required message',
      'SnapshotHeader',
      [],
      'SnapshotHeader.message is missing: RaftInstallSnapshot is required.',
    ],
    [
      'with an enum member of a newer version',
      'NodeSpec',
      [0x10, 7],
      'NodeSpec.role is "7": one of worker, manager is required.',
    ],
    ['without an enum', 'NodeSpec', [0x18, 1], 'NodeSpec.role is missing: one of worker, manager is required.'],
    ['with an empty union', 'ServiceMode', [], /^ServiceMode is empty: one of replicated, global.* is required\.$/],
    [
      'with an unsafe integer',
      'RaftHeartbeat',
      [0x18, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10],
      'RaftHeartbeat.term is "1152921504606847000": an integer from 0 to 9007199254740991 is required.',
    ],
    ['with a field 0', 'NodeSpec', [0x00, 1], '2 bytes are not a valid NodeSpec.'],
    ['with a length beyond its end', 'Annotations', [0x0a, 9, 0x61], '3 bytes are not a valid Annotations.'],
    ['with a number that does not end', 'RaftHeartbeat', [0xff, 0xff, 0xff], '3 bytes are not a valid RaftHeartbeat.'],
  ])('refuses to read bytes %s, naming what is wrong', (_what, name, bytes, message) => {
    expect(() => decode(name, new Uint8Array(bytes))).toThrow(message);
  });

  it('does not repeat long or structured values in errors', () => {
    expect(() => encode('NodeSpec', { role: 'x'.repeat(500) })).toThrow(/^NodeSpec\.role is "x{60}…"/);
    expect(() => encode('NodeSpec', { role: { password: 'p' } })).toThrow('NodeSpec.role is an object:');
  });
});

describe('methods', () => {
  it.each(Object.keys(services))('of %s all have a definition', (name) => {
    expect(methodsOf(name).map((method) => method.definition.path)).toEqual(
      Object.values(services[name] ?? {}).map((method) => method.path),
    );
  });
});

describe('a network that many nodes are told of', () => {
  it('is the same for each of them, wherever it stands in their messages', () => {
    const endpoints = Array.from({ length: 3 }, (_, at) => ({ taskId: `t${at}`, nodeId: 'n', address: '10.0.0.1' }));
    const change = { updatedEndpoints: endpoints, removedTaskIds: ['t9'], updatedServices: [], removedServiceIds: [] };
    const shared = { networkId: 'net', ...change };
    const none = {
      updatedPeers: [],
      removedPeerIds: [],
      networks: [],
      removedNetworkIds: [],
      portServiceIds: [],
      ports: [],
    };
    const messages = [1, 300, 1].map((version) => {
      const others = version === 1 ? [] : [{ ...shared, networkId: 'another' }];
      const changedNetworks = [...others, shared];
      return { ...none, appliesTo: 1, version, vxlanPort: 1, meshIndex: 1, changedNetworks };
    });
    expect(messages.map((message) => decode('NetworkChange', encode('NetworkChange', message)))).toEqual(messages);
  });
});

describe('a long list that many nodes are sent, each without itself', () => {
  it('is written as if it stood there alone, also when items come, go and change', () => {
    const peerOf = (at: number, address = '10.0.0.1') => ({
      nodeId: `n${String(at).padStart(4, '0')}`,
      meshIndex: 1,
      address,
    });
    let peers = Array.from({ length: 300 }, (_, at) => peerOf(at * 2));
    for (const own of [0, 1, 63, 64, 65, 150, 299, 64, 0]) {
      const told = peers.filter((_, at) => at !== own);
      const state = { version: 1, vxlanPort: 1, meshIndex: 1, peers: told, networks: [], ports: [] };
      const bytes = encode('NetworkState', state);
      expect(bytes).toEqual(encode('NetworkState', { ...state, peers: told.map((one) => ({ ...one })) }));
      expect(decode('NetworkState', bytes)).toEqual(state);
      peers = peers.toSpliced(own, 1, peerOf(own * 2, '10.0.0.2'), peerOf(own * 2 + 1)).toSpliced(own + 10, 1);
    }
  });
});
