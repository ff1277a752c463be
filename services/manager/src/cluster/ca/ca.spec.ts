import {
  joinCluster,
  JoinError,
  NodeCredentials,
  type NodeIdentity,
  renewCertificate,
  RpcChannel,
  RpcServer,
} from '@skep/adapter-grpc';
import { PinoLogger } from '@skep/adapter-system';
import { createJoinToken, parseJoinToken, rootDigest, SECRET_BYTES, X509Signer } from '@skep/adapter-x509';
import type { CaMethods, ControlMethods, Node } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { LoopClock, SimRandom } from '@skep/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { createClusterObjects } from './bootstrap.ts';
import { createCaHandlers } from './ca-handlers.ts';

const signer = new X509Signer();
const clock = LoopClock.withRealIo();
const random = new SimRandom(1);
const logger = new PinoLogger({ destination: { write: () => undefined } });
const tokens = { parse: parseJoinToken, rootDigest };

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** A cluster of one manager that serves its CA over real TLS on loopback. */
async function startCluster(options = {}) {
  const made = await createClusterObjects({ signer, clock, random, ...options });
  const store = new MemoryReplicatedStore(clock);
  store.seed(...made.change.actions);
  const first = await startManager(store, made.identity);
  return { ...made, ...first, store };
}

async function startManager(store: MemoryReplicatedStore, identity: NodeIdentity, leaderAddress?: string) {
  const credentials = new NodeCredentials(identity);
  const server = new RpcServer({ logger });
  const leaderClient = () => {
    if (leaderAddress === undefined) return undefined;
    const channel = new RpcChannel({ address: leaderAddress, credentials });
    cleanups.push(() => channel.close());
    return channel.client<CaMethods>('Ca');
  };
  const dependencies = { store, signer, clock, random, leaderClient };
  server.addService<CaMethods>('Ca', createCaHandlers(dependencies), () => undefined);
  const { port } = await server.listenTls({ address: '127.0.0.1:0', credentials });
  cleanups.push(() => server.stop(0));
  const address = `127.0.0.1:${port}`;
  store.setMembers([
    {
      raftId: '00000000000000a1',
      nodeId: credentials.subject.nodeId,
      address,
      voter: true,
      reachable: true,
      featureLevel: 1,
    },
  ]);
  return { address, credentials, server };
}

function join(managerAddresses: readonly string[], token: string, machine?) {
  return joinCluster({ managerAddresses, token, machine, tokens, signer, deadlineMs: 60_000 });
}

/** Time passes in such steps that each request of a join gets one full attempt before its deadline. */
function hurryTime(): void {
  let nowMs = 0;
  const now = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 30_000));
  cleanups.push(() => now.mockRestore());
}

function replaceNode(store: MemoryReplicatedStore, id: string, change: Partial<Node>): void {
  const node = store.view.get('node', id);
  if (node === undefined) throw new Error(`no node ${id}`);
  store.seed({ action: 'update', kind: 'node', object: { ...node, ...change } });
}

describe('a thousand machines that join at once', () => {
  it('are let in a few at a time', async () => {
    const made = await createClusterObjects({ signer, clock, random });
    const inFlight: (() => void)[] = [];
    class SlowStore extends MemoryReplicatedStore {
      override async propose(...given: Parameters<MemoryReplicatedStore['propose']>) {
        await new Promise<void>((resolve) => inFlight.push(resolve));
        return super.propose(...given);
      }
    }
    const store = new SlowStore(clock);
    store.seed(...made.change.actions);
    const quickSigner = { ...signer, issue: async () => 'certificate' } as unknown as X509Signer;
    const handlers = createCaHandlers({ store, signer: quickSigner, clock, random, leaderClient: () => undefined });
    const request = { token: made.joinTokens.worker, hostname: 'one', certificateRequest: '' };
    const context = { caller: { kind: 'anonymous' }, signal: new AbortController().signal, remoteAddress: '' } as const;
    const joining = Array.from({ length: 1_000 }, () => handlers.issueNodeCertificate(request, context));
    let most = 0;
    while (store.view.count('node') < 1_001) {
      await new Promise((resolve) => setImmediate(resolve));
      most = Math.max(most, inFlight.length);
      for (const goOn of inFlight.splice(0)) goOn();
    }
    await Promise.all(joining);
    expect(most).toBe(32);
  });
});

describe('a new cluster', () => {
  it('consists of itself, its first manager and the default network, in one change', async () => {
    const made = await createClusterObjects({ signer, clock, random, spec: { subnetPrefixLength: 24 } });
    const store = new MemoryReplicatedStore(clock);
    expect((await store.propose(made.change)).kind).toBe('applied');
    const cluster = store.view.cluster();
    expect(cluster?.spec).toMatchObject({ annotations: { name: 'default' }, subnetPrefixLength: 24 });
    expect(cluster?.spec.ipv6AddressPools).toEqual([expect.stringMatching(/^fd[0-9a-f:]+::\/48$/)]);
    expect(store.view.get('network', cluster?.defaultNetworkId ?? '')?.spec.annotations.name).toBe('default');
    expect(store.view.get('node', made.nodeId)).toMatchObject({ role: 'manager', meshIndex: 0 });
    expect(parseJoinToken(made.joinTokens.worker)?.digest).toBe(rootDigest(made.identity.rootCertificatePem));
    expect(made.joinTokens.worker).not.toBe(made.joinTokens.manager);
    expect(
      await signer.verify(made.identity.rootCertificatePem, made.identity.certificatePem, Date.now()),
    ).toMatchObject({
      subject: { nodeId: made.nodeId, clusterId: made.clusterId, role: 'manager' },
    });
  });

  it('is not made with settings that no cluster can have', async () => {
    const made = createClusterObjects({ signer, clock, random, spec: { heartbeatPeriodMs: -1 } });
    await expect(made).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringMatching(/^heartbeatPeriodMs/) as unknown,
    });
  });
});

describe('a join', () => {
  it.each(['worker', 'manager'] as const)('with the %s token makes a node of that role', async (role) => {
    const { address, joinTokens, clusterId, store, identity } = await startCluster();
    const issued = await join([address], joinTokens[role]);
    expect(issued).toMatchObject({ role, clusterId, managerAddresses: [address] });
    expect(issued.identity.rootCertificatePem).toBe(identity.rootCertificatePem);
    expect(store.view.get('node', issued.nodeId)).toMatchObject({
      role,
      spec: { role, availability: 'active', labels: {} },
      status: { state: 'unknown' },
      meshIndex: 0,
    });
    const { notAfterMs } = (await signer.verify(
      identity.rootCertificatePem,
      issued.identity.certificatePem,
      Date.now(),
    )) ?? {
      notAfterMs: 0,
    };
    expect(notAfterMs - Date.now()).toBeGreaterThan(89 * 24 * 60 * 60 * 1000);
  });

  it('that is repeated with its key gives the same node, until that node is in use', async () => {
    const { address, joinTokens, store } = await startCluster();
    const idOf = async (joinKey) => (await join([address], joinTokens.worker, { networks: [], joinKey })).nodeId;
    const id = await idOf('one');
    expect([await idOf('one'), store.view.count('node')]).toEqual([id, 2]);
    expect(await idOf('two')).not.toBe(id);
    const node = store.view.get('node', id);
    store.seed({
      action: 'update',
      kind: 'node',
      object: { ...node, status: { ...node.status, address: '10.0.0.7' } },
    });
    expect(await idOf('one')).not.toBe(id);
  });

  it('can ask to be paused, so that the node gets no task before it is checked', async () => {
    const { address, joinTokens, store } = await startCluster();
    const availabilityOf = async (machine) => {
      const { nodeId } = await join([address], joinTokens.worker, { networks: [], joinKey: '', ...machine });
      return store.view.get('node', nodeId).spec.availability;
    };
    expect([await availabilityOf({ paused: true }), await availabilityOf({})]).toEqual(['pause', 'active']);
  });

  it('learns a moved range, and is refused in it', async () => {
    const { address, joinTokens, store } = await startCluster({ reservedRange: '10.200.0.0/14' });
    const from = (destination) =>
      join([address], joinTokens.worker, { networks: [{ destination, device: 'eth0' }], joinKey: '' });
    await expect(from('10.202.0.0/24')).rejects.toThrow(/overlaps 10.202.0.0\/16.*--reserved-range/);
    expect(store.view.count('node')).toBe(1);
    expect(await from('10.198.0.0/24')).toMatchObject({ reservedRange: '10.200.0.0/14' });
  });

  it('tries the managers in turn until one answers', async () => {
    const { address, joinTokens } = await startCluster();
    expect(await join(['127.0.0.1:1', address], joinTokens.worker)).toMatchObject({ role: 'worker' });
  });

  it('with a wrong secret is refused and makes no node', async () => {
    const { address, identity, store } = await startCluster();
    const wrong = createJoinToken(identity.rootCertificatePem, random.bytes(SECRET_BYTES));
    await expect(join([address], wrong)).rejects.toMatchObject({
      code: 'refused',
      message: expect.stringMatching(
        /^Cannot join the cluster: The join token is not valid for this cluster/,
      ) as unknown,
    });
    expect(store.view.count('node')).toBe(1);
  });

  it('with a token of another cluster stops before the secret is shown to anyone', async () => {
    const { address, store } = await startCluster();
    const other = await createClusterObjects({ signer, clock, random });
    const failure = await join([address], other.joinTokens.worker).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(JoinError);
    expect(failure).toMatchObject({
      code: 'wrong-cluster',
      message: expect.stringMatching(/different clusters/) as unknown,
    });
    expect(String(failure)).not.toContain(other.joinTokens.worker);
    expect(store.view.count('node')).toBe(1);
  });

  it('with text that is no token says what one looks like', async () => {
    await expect(join(['127.0.0.1:1'], 'hello')).rejects.toMatchObject({
      code: 'invalid-token',
      message: 'The join token is not valid. Expected the form SWMTKN-1-<digest>-<secret>.',
    });
  });

  it('names the managers that could not be reached', async () => {
    const { joinTokens } = await createClusterObjects({ signer, clock, random });
    hurryTime();
    await expect(join(['127.0.0.1:1'], joinTokens.worker)).rejects.toMatchObject({
      code: 'unreachable',
      message: expect.stringMatching(
        /^Cannot join the cluster: no manager answered within 60000 ms: 127\.0\.0\.1:1 \(Cannot reach/,
      ) as unknown,
    });
  });

  it('with a token that was rotated away is refused', async () => {
    const { address, joinTokens, store } = await startCluster();
    const cluster = store.view.cluster();
    if (cluster === undefined) throw new Error('no cluster');
    const rotated = { ...joinTokens, worker: createJoinToken(cluster.rootCa.certificate, random.bytes(SECRET_BYTES)) };
    const rootCa = { ...cluster.rootCa, joinTokens: rotated };
    store.seed({ action: 'update', kind: 'cluster', object: { ...cluster, rootCa } });
    await expect(join([address], joinTokens.worker)).rejects.toMatchObject({ code: 'refused' });
    expect(await join([address], rotated.worker)).toMatchObject({ role: 'worker' });
  });

  it('is refused when the token is rotated between its check and the node', async () => {
    const { address, joinTokens, store } = await startCluster();
    store.interfere(() => {
      const cluster = store.view.cluster();
      if (cluster === undefined) throw new Error('no cluster');
      const rootCa = { ...cluster.rootCa, joinTokens: { worker: 'gone', manager: 'gone' } };
      store.seed({ action: 'update', kind: 'cluster', object: { ...cluster, rootCa } });
    });
    await expect(join([address], joinTokens.worker)).rejects.toMatchObject({ code: 'refused' });
    expect(store.view.count('node')).toBe(1);
  });

  it('through a manager that does not lead is passed on to the leader, once', async () => {
    const leader = await startCluster();
    const peer = await join([leader.address], leader.joinTokens.manager);
    const followerStore = new MemoryReplicatedStore(clock);
    followerStore.seed(...leader.change.actions);
    followerStore.setLeadership({ role: 'follower', isReadyLeader: false });
    const follower = await startManager(followerStore, peer.identity, leader.address);
    const issued = await join([follower.address], leader.joinTokens.worker);
    expect(leader.store.view.get('node', issued.nodeId)?.role).toBe('worker');
    expect(followerStore.view.count('node')).toBe(1);

    leader.store.setLeadership({ role: 'follower', isReadyLeader: false });
    hurryTime();
    await expect(join([follower.address], leader.joinTokens.worker)).rejects.toMatchObject({
      code: 'unreachable',
      message: expect.stringMatching(/has no leader/) as unknown,
    });
  });

  it('waits for a leader that has just been elected', async () => {
    const { address, joinTokens, store } = await startCluster();
    store.setLeadership({ isReadyLeader: false });
    // The leader becomes ready only after the first request has found that it is not.
    const leadership = vi.spyOn(store, 'leadership');
    const joining = join([address], joinTokens.worker);
    await expect.poll(() => leadership).toHaveReturnedWith(expect.objectContaining({ isReadyLeader: false }));
    store.setLeadership({ isReadyLeader: true });
    expect(await joining).toMatchObject({ role: 'worker' });
  });

  it('with a request that can not be signed makes no node', async () => {
    const { address, joinTokens, store, identity } = await startCluster();
    const credentials = { kind: 'anonymous' as const, rootCertificatePem: identity.rootCertificatePem };
    const channel = new RpcChannel({ address, credentials });
    cleanups.push(() => channel.close());
    const request = { certificateRequest: 'nonsense', token: joinTokens.worker, hostname: '' };
    const refused = channel.client<CaMethods>('Ca').issueNodeCertificate(request, { deadlineMs: 60_000 });
    await expect(refused).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringMatching(/PKCS #10/) as unknown,
    });
    expect(store.view.count('node')).toBe(1);
  });
});

describe('a renewal', () => {
  async function startWithWorker() {
    const cluster = await startCluster();
    const issued = await join([cluster.address], cluster.joinTokens.worker);
    const credentials = new NodeCredentials(issued.identity);
    const renew = () =>
      renewCertificate({ managerAddresses: [cluster.address], credentials, signer, deadlineMs: 60_000 });
    return { ...cluster, worker: issued, credentials, renew };
  }

  it('gives the same node a new key and certificate', async () => {
    const { worker, renew, store } = await startWithWorker();
    const renewed = await renew();
    expect(renewed).toMatchObject({ nodeId: worker.nodeId, role: 'worker' });
    expect(renewed.identity.privateKeyPem).not.toBe(worker.identity.privateKeyPem);
    expect(store.view.count('node')).toBe(2);
  });

  it('gives a promoted node a manager certificate, and notes it', async () => {
    const { worker, renew, store } = await startWithWorker();
    replaceNode(store, worker.nodeId, { spec: { labels: {}, role: 'manager', availability: 'active' } });
    expect(await renew()).toMatchObject({ nodeId: worker.nodeId, role: 'manager' });
    expect(store.view.get('node', worker.nodeId)?.role).toBe('manager');
  });

  it('leaves a demoted node a manager until it has left the raft configuration', async () => {
    const { worker, renew, store, credentials } = await startWithWorker();
    const manager = { raftId: '00000000000000b2', address: '10.0.0.2:2377', leader: false };
    replaceNode(store, worker.nodeId, { role: 'manager', manager });
    expect(await renew()).toMatchObject({ role: 'manager' });
    const left = Object.entries(store.view.get('node', worker.nodeId) ?? {}).filter(([name]) => name !== 'manager');
    store.seed({ action: 'update', kind: 'node', object: Object.fromEntries(left) as unknown as Node });
    const renewed = await renew();
    expect(renewed.role).toBe('worker');
    credentials.update(renewed.identity);
    expect(credentials.subject.role).toBe('worker');
  });

  it('is refused to a node that was removed', async () => {
    const { worker, renew, store } = await startWithWorker();
    store.seed({ action: 'remove', kind: 'node', id: worker.nodeId });
    await expect(renew()).rejects.toMatchObject({
      code: 'refused',
      message: expect.stringMatching(/was removed from this cluster\. Join it again/) as unknown,
    });
  });

  it('is refused to a caller without a certificate', async () => {
    const { address, identity } = await startCluster();
    const credentials = { kind: 'anonymous' as const, rootCertificatePem: identity.rootCertificatePem };
    const channel = new RpcChannel({ address, credentials });
    cleanups.push(() => channel.close());
    const { requestPem } = await signer.createRequest();
    const ca = channel.client<CaMethods>('Ca');
    const refused = ca.issueNodeCertificate(
      { certificateRequest: requestPem, token: '', hostname: '' },
      { deadlineMs: 60_000 },
    );
    await expect(refused).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringMatching(/neither a join token/) as unknown,
    });
  });
});

describe('what a certificate opens', () => {
  it('is nothing for anonymous callers and workers where managers are wanted', async () => {
    const { server, address, joinTokens, identity, store } = await startCluster();
    const cluster = store.view.cluster();
    server.addService<Pick<ControlMethods, 'getCluster'>>(
      'Control',
      {
        getCluster: async () => ({
          cluster: cluster as NonNullable<typeof cluster>,
          addressPools: { subnets: 0, subnetsFree: 0, obstacles: [], warnings: [] },
        }),
      },
      (caller) => {
        if (caller.kind !== 'certificate' || caller.role !== 'manager') throw new RpcError('permission-denied', 'no');
      },
    );
    const ask = (credentials: ConstructorParameters<typeof RpcChannel>[0]['credentials'] & object) => {
      const channel = new RpcChannel({ address, credentials });
      cleanups.push(() => channel.close());
      return channel.client<ControlMethods>('Control').getCluster({}, { deadlineMs: 60_000 });
    };
    const worker = new NodeCredentials((await join([address], joinTokens.worker)).identity);
    const manager = new NodeCredentials((await join([address], joinTokens.manager)).identity);
    const anonymous = { kind: 'anonymous' as const, rootCertificatePem: identity.rootCertificatePem };
    await expect(ask(anonymous)).rejects.toMatchObject({ code: 'permission-denied' });
    await expect(ask(worker)).rejects.toMatchObject({ code: 'permission-denied' });
    expect((await ask(manager)).cluster.id).toBe(cluster?.id);
  });
});
