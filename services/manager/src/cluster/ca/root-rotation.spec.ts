import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import {
  createRenewalProof,
  joinCluster,
  NodeCredentials,
  type NodeIdentity,
  renewCertificate,
  RpcChannel,
  RpcServer,
} from '@skep/adapter-grpc';
import { StateDirectory } from '@skep/adapter-state-dir';
import { isIssuedBy, parseJoinToken, rootDigest, X509Signer } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import type { CaMethods, Cluster, DispatcherMethods, RootCa } from '@skep/contracts';
import { finishRotation } from '@skep/objects';
import { aNode } from '@skep/objects/testing';
import type { Caller } from '@skep/ports';
import { eventually, SimRandom, VirtualClock } from '@skep/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { NodeRefusals } from '../../state/node-refusals.ts';
import { redactCluster } from '../../state/presentation.ts';
import { createClusterObjects } from './bootstrap.ts';
import { createCaHandlers } from './ca-handlers.ts';
import { certify } from './certify.ts';
import { OwnCertificate } from './own-certificate.ts';
import { provenNode } from './proven-node.ts';
import { createRotation, RootRotator } from './root-rotator.ts';
import { bundleRootsOf, clientRootsOf, nodeRootsOf, retiredRootsOf, serverRootsOf } from './trust.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const CALL = { deadlineMs: 60_000 };
const signer = new X509Signer();
const random = new SimRandom(1);
const logger = silentLogger();

/** TLS goes by the machine's clock, so the virtual one starts there. */
async function aCluster() {
  const clock = new VirtualClock();
  clock.jump(Date.now() - clock.wallTimeMs());
  const made = await createClusterObjects({ signer, clock, random });
  const store = new MemoryReplicatedStore(clock);
  store.seed(...made.change.actions);
  const cluster = () => mustExist(store.view.cluster(), 'the cluster');
  const setRoot = (rootCa: RootCa) =>
    store.seed({ action: 'update', kind: 'cluster', object: { ...cluster(), rootCa } });
  return { ...made, clock, store, cluster, setRoot };
}

async function started(cluster: Cluster): Promise<Cluster> {
  const rotation = await createRotation(signer, cluster, Date.now());
  const rotationCount = (cluster.rootCa.rotationCount ?? 0) + 1;
  return { ...cluster, rootCa: { ...cluster.rootCa, rotation, rotationCount } };
}

function finished(cluster: Cluster): Cluster {
  const { rootCa } = cluster;
  return { ...cluster, rootCa: finishRotation(rootCa, mustExist(rootCa.rotation, 'a rotation'), rootCa.joinTokens) };
}

async function identityIn(cluster: Cluster, role: 'worker' | 'manager', nowMs = Date.now()): Promise<NodeIdentity> {
  const { privateKeyPem, requestPem } = await signer.createRequest();
  const subject = { nodeId: role, clusterId: cluster.id, role };
  const certificatePem = await certify(signer, cluster, { requestPem, subject, nowMs });
  return { privateKeyPem, certificatePem, rootCertificatePem: serverRootsOf(cluster) };
}

/** A manager's TLS port, which answers with the kind of caller that it sees, and keeps sessions open. */
async function serve(cluster: Cluster) {
  const credentials = new NodeCredentials(await identityIn(cluster, 'manager'));
  const follow = async (next: Cluster) => {
    const identity = { ...(await identityIn(next, 'manager')), rootCertificatePem: nodeRootsOf(next) };
    credentials.update(identity, retiredRootsOf(next));
  };
  await follow(cluster);
  const server = new RpcServer({ logger });
  const kindOf = async (_request: unknown, { caller }: { caller: Caller }) => ({ certificate: caller.kind });
  server.addService<Pick<CaMethods, 'getRootCertificate'>>('Ca', { getRootCertificate: kindOf }, () => undefined);
  server.addService<DispatcherMethods>(
    'Dispatcher',
    {
      session: async (_requests, { signal }, output) => {
        await output.write({ kind: 'redirect', leaderAddress: '' });
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
      },
    },
    () => undefined,
  );
  const { port } = await server.listenTls({ address: '127.0.0.1:0', credentials });
  onTestFinished(() => server.stop(0));
  const connect = (identity: NodeIdentity) => {
    const channel = new RpcChannel({ address: `127.0.0.1:${port}`, credentials: new NodeCredentials(identity) });
    onTestFinished(() => channel.close());
    const seenAs = async () => (await channel.client<CaMethods>('Ca').getRootCertificate({}, CALL)).certificate;
    return { channel, seenAs };
  };
  return { follow, connect };
}

describe('trust during and after a rotation', () => {
  it('admits nodes of both roots during it, also at a manager that has not heard of it', async () => {
    const first = (await aCluster()).cluster();
    for (const before of [first, finished(await started(first))]) {
      const during = await started(before);
      for (const manager of [await serve(before), await serve(during)]) {
        for (const cluster of [before, during]) {
          expect(await manager.connect(await identityIn(cluster, 'worker')).seenAs()).toBe('certificate');
        }
      }
    }
  });

  it('refuses a node of the old root afterwards, also on a connection that is open', async () => {
    const before = (await aCluster()).cluster();
    const during = await started(before);
    const manager = await serve(during);
    const old = await identityIn(before, 'worker');
    const [open, renewed] = [manager.connect(old), manager.connect(await identityIn(during, 'worker'))];
    const session = open.channel.client<DispatcherMethods>('Dispatcher').session({}).responses[Symbol.asyncIterator]();
    await session.next();
    expect([await open.seenAs(), await renewed.seenAs()]).toEqual(['certificate', 'certificate']);

    await manager.follow(finished(during));
    await expect(session.next()).rejects.toThrow('now retired');
    expect(await eventually(open.seenAs, { timeoutMs: 60_000, what: 'an answer' })).toBe('anonymous');
    expect(await manager.connect(old).seenAs()).toBe('anonymous');
    expect(await renewed.seenAs()).toBe('certificate');
  });

  it("refuses a node whose issuer has the new root's name but hangs on the old root", async () => {
    const before = (await aCluster()).cluster();
    const namesake = await identityIn(await started(before), 'worker');
    const manager = await serve(finished(await started(before)));
    expect(await manager.connect(namesake).seenAs()).toBe('anonymous');
  });

  it('makes a node refuse a manager of the old root', async () => {
    const before = (await aCluster()).cluster();
    const node = (await serve(before)).connect(await identityIn(finished(await started(before)), 'worker'));
    await expect(node.seenAs()).rejects.toMatchObject({ code: 'unavailable' });
  });

  it("lets a bundle's root verify the managers for ten rotations, and keeps no old key", async () => {
    const first = (await aCluster()).cluster();
    const client = { ...(await identityIn(first, 'worker')), rootCertificatePem: bundleRootsOf(first) };
    let cluster = first;
    for (let count = 0; count < 10; count += 1) cluster = finished(await started(cluster));
    expect(await (await serve(cluster)).connect(client).seenAs()).toBe('anonymous');
    expect(clientRootsOf(cluster)).toContain(first.rootCa.certificate);
    expect(JSON.stringify(cluster).match(/BEGIN PRIVATE KEY/g)).toHaveLength(1);
    expect(clientRootsOf(finished(await started(cluster)))).not.toContain(first.rootCa.certificate);
  });

  it('redacts the key of the new root', async () => {
    expect(JSON.stringify(redactCluster(await started((await aCluster()).cluster())))).not.toContain('PRIVATE KEY');
  });
});

describe('a manager that crashes during a rotation', () => {
  /** Starts a manager from these files, and lets it run until the rotation is over. Returns what it went through. */
  async function runToEnd(made: Awaited<ReturnType<typeof aCluster>>, certificates: NodeIdentity) {
    const { store, clock, nodeId, clusterId, cluster } = made;
    const directory = await mkdtemp(`${tmpdir()}/skep-rotation-`);
    onTestFinished(() => rm(directory, { recursive: true, force: true }));
    const stateDirectory = await StateDirectory.open(`${directory}/skep`);
    const addresses = { managerAddresses: [], advertiseAddress: '', listenAddress: '' };
    await stateDirectory.saveIdentity({ settings: { nodeId, clusterId, role: 'manager', ...addresses }, certificates });
    const steps = [{ rootCa: cluster().rootCa, files: certificates }];
    const last = () => mustExist(steps.at(-1), 'a step');
    const unsubscribe = store.subscribe(() => steps.push({ ...last(), rootCa: cluster().rootCa }));
    const save = stateDirectory.saveCertificates.bind(stateDirectory);
    stateDirectory.saveCertificates = async (files) => {
      // The root is a file of its own, and is written first.
      steps.push({ ...last(), files: { ...last().files, rootCertificatePem: files.rootCertificatePem } });
      await save(files);
      steps.push({ ...last(), files });
    };
    const credentials = new NodeCredentials(certificates);
    const parts = { store, signer, clock, random, logger, credentials, stateDirectory, leaderClient: () => undefined };
    const stop = new AbortController();
    const running = [new OwnCertificate(parts), new RootRotator({ ...parts, failures: NO_FAILURES })].map((part) =>
      part.run(stop.signal),
    );
    await eventually(
      async () => {
        await clock.advance(500);
        const { rotation, certificate } = cluster().rootCa;
        return rotation === undefined && last().files.rootCertificatePem === certificate;
      },
      { timeoutMs: 60_000, what: 'the end of the rotation' },
    );
    stop.abort();
    await Promise.all(running);
    unsubscribe();
    return { steps, credentials, files: last().files };
  }

  it('does not poll while there is no rotation, and begins one that is started later', async () => {
    const { store, clock, cluster, setRoot } = await aCluster();
    const sleep = vi.spyOn(clock, 'sleep');
    const stop = new AbortController();
    const running = new RootRotator({ failures: NO_FAILURES, store, signer, clock, random, logger }).run(stop.signal);
    await clock.advance(60_000);
    expect(sleep).toHaveBeenCalledTimes(1);

    const { rootCa } = await started(cluster());
    const rotation = mustExist(rootCa.rotation, 'the rotation');
    setRoot({ ...rootCa, rotation: { ...rotation, switchedManagerIds: store.view.list('node').map(({ id }) => id) } });
    const before = cluster().rootCa;
    await clock.advance(500);
    expect(cluster().rootCa).not.toEqual(before);
    stop.abort();
    await running;
  });

  it('finishes it from every step', async () => {
    const made = await aCluster();
    made.setRoot((await started(made.cluster())).rootCa);
    const root = mustExist(made.cluster().rootCa.rotation, 'the rotation').certificate;
    const { steps } = await runToEnd(made, made.identity);
    expect(steps.length).toBeGreaterThanOrEqual(8);
    for (const step of steps) {
      made.setRoot(step.rootCa);
      const { credentials, files } = await runToEnd(made, step.files);
      for (const identity of [credentials.identity, files]) {
        expect(identity.rootCertificatePem).toBe(root);
        expect(isIssuedBy(identity.certificatePem, root)).toBe(true);
        expect(identity.privateKeyPem).not.toBe(made.identity.privateKeyPem);
      }
      expect(parseJoinToken(made.cluster().rootCa.joinTokens.worker)?.digest).toBe(rootDigest(root));
    }
  }, 60_000);
});

describe('a node whose certificate has expired', () => {
  async function ask(cluster: Cluster, identity: NodeIdentity) {
    const { requestPem } = await signer.createRequest();
    return () =>
      provenNode(cluster, { proof: createRenewalProof(identity, requestPem), requestPem, nowMs: Date.now() });
  }

  it.each([
    [29, undefined, true],
    [31, undefined, false],
    [31, 32 * DAY_MS, true],
    [1, 0, false],
  ])('%i days ago, with a grace period of %s ms, may renew: %s', async (days, graceMs, mayRenew) => {
    const usual = (await aCluster()).cluster();
    const cluster =
      graceMs === undefined ? usual : { ...usual, spec: { ...usual.spec, nodeCertificateGraceMs: graceMs } };
    const prove = await ask(cluster, await identityIn(cluster, 'worker', Date.now() - (90 + days) * DAY_MS));
    if (mayRenew) expect(prove().nodeId).toBe('worker');
    else expect(prove).toThrow(/grace period .* is over.*--certificate-grace \d+h/);
  });

  async function aRefusingLeader(parts = {}) {
    const world = await aCluster();
    const { store, cluster } = world;
    store.seed({
      action: 'create',
      kind: 'node',
      object: aNode({ id: 'worker', status: { state: 'down' }, ...parts }),
    });
    const refusals = new NodeRefusals(world);
    const refuse = async (ageDays, issuer = cluster()) => {
      const prove = await ask(cluster(), await identityIn(issuer, 'worker', Date.now() - ageDays * DAY_MS));
      await expect(refusals.recording(prove)).rejects.toMatchObject({ code: 'permission-denied' });
      return store.view.get('node', 'worker').status.refusal?.command;
    };
    return { ...world, refuse };
  }

  it('is recorded as refused, at most once a minute, and never for a foreign certificate', async () => {
    const { refuse, clock, cluster } = await aRefusingLeader();
    expect(await refuse(200, { ...(await aCluster()).cluster(), id: cluster().id })).toBeUndefined();
    expect(await refuse(182.5)).toContain('--certificate-grace 2400h');
    expect(await refuse(282.5)).toContain('2400h');
    await clock.advance(60_000);
    expect(await refuse(282.5)).toContain('4800h');
  });

  it.each([{ status: { state: 'ready' } }, { description: { certificateExpiresAtMs: 2 ** 50 } }])(
    'is not recorded with %j',
    async (parts) => expect(await (await aRefusingLeader(parts)).refuse(200)).toBeUndefined(),
  );

  it('is refused under a retired or foreign root, without its key, and with a replayed proof', async () => {
    const cluster = (await aCluster()).cluster();
    const identity = await identityIn(cluster, 'worker', Date.now() - 91 * DAY_MS);
    expect(await ask(finished(await started(cluster)), identity)).toThrow('a retired root');
    expect(await ask((await aCluster()).cluster(), identity)).toThrow('an unknown root');
    const other = await signer.createRequest();
    expect(await ask(cluster, { ...identity, privateKeyPem: other.privateKeyPem })).toThrow('not signed with the key');
    const proof = createRenewalProof(identity, (await signer.createRequest()).requestPem);
    expect(() => provenNode(cluster, { proof, requestPem: other.requestPem, nowMs: Date.now() })).toThrow('not signed');
  });

  it('renews it over TLS, unless it was removed', async () => {
    const { store, clock, identity, joinTokens } = await aCluster();
    const server = new RpcServer({ logger });
    const handlers = createCaHandlers({ store, signer, clock, random, leaderClient: () => undefined });
    server.addService<CaMethods>('Ca', handlers, () => undefined);
    const { port } = await server.listenTls({ address: '127.0.0.1:0', credentials: new NodeCredentials(identity) });
    onTestFinished(() => server.stop(0));
    const options = { managerAddresses: [`127.0.0.1:${port}`], signer, ...CALL };
    clock.jump(-91 * DAY_MS);
    const tokens = { parse: parseJoinToken, rootDigest };
    const { nodeId, identity: expired } = await joinCluster({ ...options, token: joinTokens.worker, tokens });
    clock.jump(91 * DAY_MS);
    const renew = () => renewCertificate({ ...options, credentials: new NodeCredentials(expired) });
    expect(await renew()).toMatchObject({ nodeId, role: 'worker' });
    store.seed({ action: 'remove', kind: 'node', id: nodeId });
    await expect(renew()).rejects.toThrow('was removed');
  });
});
