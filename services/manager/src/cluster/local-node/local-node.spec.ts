import { mkdtempSync, rmSync, writeFileSync, existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { NodeCredentials, RpcServer } from '@skep/adapter-grpc';
import { type NodeState, StateDirectory } from '@skep/adapter-state-dir';
import { PinoLogger } from '@skep/adapter-system';
import { X509Signer } from '@skep/adapter-x509';
import type { CaMethods } from '@skep/contracts';
import type { CallContext } from '@skep/ports';
import { LoopClock, SimRandom } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { createCaHandlers } from '../ca/ca-handlers.ts';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { createLocalNodeHandlers, type LocalNodeDependencies } from './local-node-handlers.ts';

const signer = new X509Signer();
const clock = LoopClock.withRealIo();
const random = new SimRandom(1);
const logger = new PinoLogger({ destination: { write: () => undefined } });
const context: CallContext = {
  caller: { kind: 'local' },
  signal: new AbortController().signal,
  remoteAddress: 'local',
};

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** A manager process without raft: its store is one member's, its CA is served over real TLS. */
async function createMachine(change: Partial<LocalNodeDependencies> = {}) {
  const directory = mkdtempSync(path.join(tmpdir(), 'skep-node-'));
  cleanups.push(() => rmSync(directory, { recursive: true, force: true }));
  const stateDirectory = await StateDirectory.open(directory);
  const store = new MemoryReplicatedStore(clock);
  const joined: NodeState[] = [];
  const machine = { directory, stateDirectory, store, joined, address: '', serving: false };
  const dependencies: LocalNodeDependencies = {
    stateDirectory,
    signer,
    clock,
    random,
    logger,
    productVersion: '1.2.3',
    hostname: 'm1',
    localAddresses: () => [{ interfaceName: 'eth0', address: '127.0.0.1', prefixLength: 16 }],
    machineNetworks: () => [],
    isAddressTaken: async () => false,
    startWarnings: () => [],
    startCluster: async (state, firstChange) => {
      await store.propose(firstChange);
      const server = new RpcServer({ logger });
      const ca = createCaHandlers({ store, signer, clock, random, leaderClient: () => undefined });
      server.addService<CaMethods>('Ca', ca, () => undefined);
      const credentials = new NodeCredentials(state.certificates);
      machine.address = `127.0.0.1:${(await server.listenTls({ address: '127.0.0.1:0', credentials })).port}`;
      machine.serving = true;
      cleanups.push(() => server.stop(0));
    },
    joinRaft: async (state) => {
      joined.push(state);
      machine.serving = true;
    },
    isLocked: () => false,
    onUnlocked: async () => {},
    isServing: () => machine.serving,
    describeLoss: () => 'it is the only manager',
    halt: async () => {
      machine.serving = false;
    },
    ...change,
  };
  return Object.assign(machine, { handlers: createLocalNodeHandlers(dependencies), dependencies });
}

const init = { advertiseAddress: '', listenAddress: '', addressPools: [], subnetPrefixLength: 0 };

function joinRequest(address: string, token: string) {
  return { managerAddresses: [address], token, advertiseAddress: '', listenAddress: '' };
}

describe('init', () => {
  it('makes a cluster, starts it, and saves the identity once it runs', async () => {
    const machine = await createMachine();
    const response = await machine.handlers.init(init, context);
    expect(response).toMatchObject({
      advertiseAddress: '127.0.0.1:2377',
      workerJoinToken: expect.stringMatching(/^SWMTKN-1-/) as unknown,
    });
    expect(machine.store.view.cluster()?.id).toBe(response.clusterId);
    expect(await machine.stateDirectory.loadIdentity()).toMatchObject({
      settings: { nodeId: response.nodeId, role: 'manager', listenAddress: '0.0.0.0:2377' },
    });
    expect(await machine.handlers.getLocalStatus({}, context)).toEqual({
      process: 'manager',
      role: 'manager',
      managerAddress: '127.0.0.1:2377',
      nodeId: response.nodeId,
      clusterId: response.clusterId,
      version: '1.2.3',
    });
  });

  it('uses another port when the default is taken, and says so', async () => {
    const machine = await createMachine({ isAddressTaken: async (address) => address.endsWith(':2377') });
    for (const given of [{ listenAddress: '0.0.0.0:2377' }, { advertiseAddress: '127.0.0.1:2377' }]) {
      await expect(machine.handlers.init({ ...init, ...given }, context)).rejects.toThrow('Cannot listen on');
    }
    expect(await machine.handlers.init(init, context)).toMatchObject({
      advertiseAddress: '127.0.0.1:7377',
      warnings: [expect.stringContaining('uses port 7377')],
    });
    expect(await machine.stateDirectory.loadSettings()).toMatchObject({
      listenAddress: '0.0.0.0:7377',
      managerAddresses: ['127.0.0.1:7377'],
    });
  });

  it('is refused on a node that belongs to a cluster', async () => {
    const machine = await createMachine();
    const { clusterId, nodeId } = await machine.handlers.init(init, context);
    await expect(machine.handlers.init(init, context)).rejects.toMatchObject({
      code: 'failed-precondition',
      message: `This node is already part of cluster ${clusterId}, as ${nodeId}. Run "swarmctl leave" first.`,
    });
  });

  it('that fails leaves no identity, and its remains do not disturb the next one', async () => {
    let failures = 1;
    const machine = await createMachine();
    const leftover = path.join(machine.directory, 'raft', 'segment');
    const handlers = createLocalNodeHandlers({
      ...machine.dependencies,
      startCluster: async (state, change) => {
        expect(existsSync(leftover)).toBe(false);
        writeFileSync(leftover, 'log');
        if (failures-- > 0) throw new Error('address in use');
        await machine.dependencies.startCluster(state, change);
      },
    });
    await expect(handlers.init(init, context)).rejects.toThrow('address in use');
    expect(await machine.stateDirectory.loadIdentity()).toBeUndefined();
    await handlers.init(init, context);
    expect(await machine.stateDirectory.loadIdentity()).toBeDefined();
  });

  it('that is repeated waits for the first, and makes no second cluster', async () => {
    const release = Promise.withResolvers<void>();
    const machine = await createMachine({ startCluster: () => release.promise });
    const first = machine.handlers.init(init, context);
    const second = machine.handlers.init(init, context);
    release.resolve();
    await expect(second).rejects.toThrow(`already part of cluster ${(await first).clusterId}`);
  });

  it('refuses a machine in the reserved range, and names a range that works', async () => {
    const machine = await createMachine({ machineNetworks: () => [{ destination: '10.198.0.2/32', device: 'eth0' }] });
    await expect(machine.handlers.init(init, context)).rejects.toThrow(
      /address 10.198.0.2 on eth0 overlaps 10.198.0.0\/16.*--reserved-range 10.200.0.0\/14/,
    );
    expect(await machine.stateDirectory.loadSettings()).toBeUndefined();
    await machine.handlers.init({ ...init, reservedRange: '10.200.0.0/14' }, context);
    expect(machine.store.view.cluster()?.reservedRange).toBe('10.200.0.0/14');
    expect((await machine.stateDirectory.loadSettings())?.reservedRange).toBe('10.200.0.0/14');
  });

  it('stores nothing of the default range', async () => {
    const machine = await createMachine();
    await machine.handlers.init({ ...init, reservedRange: '10.196.0.0/14' }, context);
    expect(machine.store.view.cluster()).not.toHaveProperty('reservedRange');
  });

  it('has the first node tell of its networks, before its worker can', async () => {
    const machine = await createMachine();
    const { nodeId } = await machine.handlers.init(init, context);
    expect(machine.store.view.get('node', nodeId)?.description?.routes).toEqual([
      { destination: '127.0.0.0/16', device: 'eth0' },
    ]);
  });

  it('takes address pools and prefix length into the cluster, or says what is wrong with them', async () => {
    const machine = await createMachine();
    const wrong = machine.handlers.init({ ...init, addressPools: ['10.0.0.0/99'] }, context);
    await expect(wrong).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringMatching(/10\.0\.0\.0\/99/) as unknown,
    });
    await machine.handlers.init(
      { ...init, addressPools: ['10.200.0.0/16', 'fd00:7::/56'], subnetPrefixLength: 24 },
      context,
    );
    expect(machine.store.view.cluster()?.spec).toMatchObject({
      addressPools: ['10.200.0.0/16'],
      ipv6AddressPools: ['fd00:7::/56'],
      subnetPrefixLength: 24,
    });
  });
});

describe('join', () => {
  it('with the manager token saves the identity and becomes a raft member', async () => {
    const first = await createMachine();
    const { managerJoinToken, clusterId } = await first.handlers.init(init, context);
    const machine = await createMachine();
    const response = await machine.handlers.join(joinRequest(first.address, managerJoinToken), context);
    expect(response).toMatchObject({ clusterId, role: 'manager' });
    expect(machine.joined.map((state) => state.settings.nodeId)).toEqual([response.nodeId]);
    expect((await machine.stateDirectory.loadIdentity())?.settings.nodeId).toBe(response.nodeId);
    expect(first.store.view.get('node', response.nodeId)?.role).toBe('manager');
  });

  it('with the worker token leaves the identity to the worker process', async () => {
    const first = await createMachine();
    const { workerJoinToken } = await first.handlers.init(init, context);
    const machine = await createMachine();
    const response = await machine.handlers.join(joinRequest(first.address, workerJoinToken), context);
    expect(response.role).toBe('worker');
    expect(machine.joined).toEqual([]);
    expect((await machine.stateDirectory.loadIdentity())?.settings.role).toBe('worker');
  });

  it('takes up the identity that is there, so that a repeated one makes no second node', async () => {
    const first = await createMachine();
    const { managerJoinToken } = await first.handlers.init(init, context);
    let failures = 1;
    const machine = await createMachine();
    const handlers = createLocalNodeHandlers({
      ...machine.dependencies,
      joinRaft: async (state) => {
        if (failures-- > 0) throw new Error('no leader');
        await machine.dependencies.joinRaft(state);
      },
    });
    await expect(handlers.join(joinRequest(first.address, managerJoinToken), context)).rejects.toThrow('no leader');
    const again = await handlers.join(joinRequest(first.address, managerJoinToken), context);
    expect(await handlers.join(joinRequest('', ''), context)).toEqual(again);
    expect(machine.joined).toHaveLength(1);
    expect(first.store.view.count('node')).toBe(2);
  });

  it('is refused on a node that belongs to another cluster', async () => {
    const [first, other] = [await createMachine(), await createMachine()];
    const { workerJoinToken } = await first.handlers.init(init, context);
    await other.handlers.init(init, context);
    const refused = other.handlers.join(joinRequest(first.address, workerJoinToken), context);
    await expect(refused).rejects.toMatchObject({ code: 'failed-precondition' });
  });

  it('says what is wrong with a token, and leaves no identity', async () => {
    const machine = await createMachine();
    const refused = machine.handlers.join(joinRequest('127.0.0.1:1', 'nonsense'), context);
    await expect(refused).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringMatching(/SWMTKN-1/) as unknown,
    });
    expect(await machine.stateDirectory.loadIdentity()).toBeUndefined();
  });
});

describe('leave', () => {
  it('of a manager is refused with its consequences unless forced; the machine is then free', async () => {
    const machine = await createMachine();
    const { nodeId, clusterId } = await machine.handlers.init(init, context);
    await expect(machine.handlers.leave({ force: false }, context)).rejects.toMatchObject({
      code: 'failed-precondition',
      message: expect.stringMatching(/: it is the only manager\. Demote it first .*, or use --force\.$/) as unknown,
    });
    expect(machine.serving).toBe(true);
    const left = await machine.handlers.leave({ force: true }, context);
    expect(left).toEqual({ nodeId, clusterId, role: 'manager' });
    expect(machine.serving).toBe(false);
    const again = machine.handlers.leave({ force: true }, context);
    await expect(again).rejects.toMatchObject({
      code: 'failed-precondition',
      message: expect.stringMatching(/is not part of a cluster/) as unknown,
    });
    expect((await machine.handlers.init(init, context)).clusterId).not.toBe(clusterId);
  });
});
