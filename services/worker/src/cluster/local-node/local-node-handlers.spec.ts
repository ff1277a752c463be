import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RpcChannel, RpcServer } from '@skep/adapter-grpc';
import { StateDirectory } from '@skep/adapter-state-dir';
import { parseJoinToken, rootDigest, X509Signer } from '@skep/adapter-x509';
import type { LocalNodeMethods } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import { FakeEngine, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { Membership } from '../identity/membership.ts';
import { LocalManager } from '../manager-process/local-manager.ts';
import { createLocalNodeHandlers } from './local-node-handlers.ts';
import { MachineSetup } from './machine-setup.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };
const options = { deadlineMs: 60_000 };

const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0).reverse()) await dispose();
});

/** The worker's local service on a real socket. */
async function startLocal() {
  const folder = await mkdtemp(join(tmpdir(), 'skep-local-'));
  const state = await StateDirectory.open(join(folder, 'state'));
  const tokens = { parse: parseJoinToken, rootDigest };
  const signer = new X509Signer();
  const membership = new Membership({
    state,
    signer,
    tokens,
    hostname: 'w1',
    advertiseAddress: '',
    localAddresses: () => [],
    machineNetworks: () => [],
    onMember: () => {},
    onManagers: () => {},
    leaveAsManager: async () => {},
    clearMachine: async () => {},
  });
  const setup = new MachineSetup({
    control: { isGiven: false, start: async () => {}, stop: async () => {} },
    manager: new LocalManager(join(folder, 'manager.sock')),
    engine: new FakeEngine(),
    clock: new VirtualClock(),
    signal: new AbortController().signal,
  });
  const server = new RpcServer({ logger: silent });
  server.addService<LocalNodeMethods>('LocalNode', createLocalNodeHandlers(membership, setup), () => undefined);
  await server.listenUnix(join(folder, 'worker.sock'));
  const channel = new RpcChannel({ address: `unix://${join(folder, 'worker.sock')}` });
  disposals.push(async () => {
    channel.close();
    await server.stop(0);
    await rm(folder, { recursive: true });
  });
  return channel.client<LocalNodeMethods>('LocalNode');
}

describe("the worker's local service", () => {
  const join = { managerAddresses: ['10.0.0.1:2377'], token: '', advertiseAddress: '', listenAddress: '' };

  it('tells that the machine belongs to no cluster', async () => {
    const local = await startLocal();
    expect(await local.getLocalStatus({}, options)).toMatchObject({ process: 'worker', nodeId: '', clusterId: '' });
  });

  it('sends whoever wants a new cluster to the manager', async () => {
    const local = await startLocal();
    const init = { advertiseAddress: '', listenAddress: '', addressPools: [], subnetPrefixLength: 0 };
    await expect(local.init(init, options)).rejects.toMatchObject({ code: 'failed-precondition' });
  });

  it('refuses to look for a cluster at what is no address', async () => {
    const local = await startLocal();
    const failure = local.rejoin({ managerAddresses: ['10.0.0.1/24'] }, options);
    await expect(failure).rejects.toThrow('Cannot use "10.0.0.1/24"');
  });

  it('accepts an address to rejoin without a port', async () => {
    const local = await startLocal();
    await expect(local.rejoin({ managerAddresses: ['10.0.0.1'] }, options)).rejects.toThrow('is not part of a cluster');
  });

  it('does not start a manager process that it does not control', async () => {
    const local = await startLocal();
    await expect(local.startManager({}, options)).rejects.toMatchObject({ code: 'unimplemented' });
  });

  const refusals = [
    { title: 'no token', change: {}, code: 'failed-precondition', says: 'without a token' },
    { title: 'text for a token', change: { token: 'x' }, code: 'invalid-argument', says: 'SWMTKN-1-' },
    { title: 'a bad port', change: { managerAddresses: ['m1:70000'] }, code: 'invalid-argument', says: '"m1:70000"' },
    { title: 'a bad listen address', change: { listenAddress: ':x' }, code: 'invalid-argument', says: '":x"' },
    { title: 'a name to advertise', change: { advertiseAddress: 'w1' }, code: 'invalid-argument', says: '"w1"' },
  ];
  for (const { title, change, code, says } of refusals) {
    it(`refuses a join with ${title}, and says what is wanted`, async () => {
      const local = await startLocal();
      const failure = local.join({ ...join, ...change }, options);
      await expect(failure).rejects.toMatchObject({ code, message: expect.stringContaining(says) as unknown });
    });
  }
});
