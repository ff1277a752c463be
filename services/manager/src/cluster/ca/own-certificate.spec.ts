import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeCredentials, type NodeIdentity } from '@skep/adapter-grpc';
import { StateDirectory } from '@skep/adapter-state-dir';
import { validityOf, X509Signer } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import { eventually, SimRandom, VirtualClock } from '@skep/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { createClusterObjects } from './bootstrap.ts';
import { certify } from './certify.ts';
import { OwnCertificate } from './own-certificate.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const signer = new X509Signer();

let parent = '';
const stop = { now: (): Promise<void> => Promise.resolve() };
beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'skep-certificate-'));
});
afterEach(async () => {
  await stop.now();
  await rm(parent, { recursive: true, force: true });
});

/** The first manager of a cluster, whose certificate is valid for 90 days. */
async function aManager() {
  const clock = new VirtualClock();
  const made = await createClusterObjects({ signer, clock, random: new SimRandom(1) });
  const { nodeId, clusterId, identity, change } = made;
  const store = new MemoryReplicatedStore(clock);
  store.seed(...change.actions);
  const stateDirectory = await StateDirectory.open(join(parent, 'skep'));
  const addresses = { managerAddresses: [], advertiseAddress: '', listenAddress: '' };
  const settings = { nodeId, clusterId, role: 'manager', ...addresses } as const;
  await stateDirectory.saveIdentity({ settings, certificates: identity });
  const credentials = new NodeCredentials(identity);
  const start = (): void => {
    const end = new AbortController();
    const certificate = new OwnCertificate({
      store,
      leaderClient: () => undefined,
      credentials,
      stateDirectory,
      signer,
      clock,
      logger: silentLogger(),
    });
    const running = certificate.run(end.signal);
    stop.now = async () => {
      end.abort();
      await running;
    };
  };
  /** Waits for the disk in real time, and in virtual time for what is put off. */
  const shown = async (wanted: (certificatePem: string) => boolean): Promise<void> => {
    const look = async (): Promise<boolean> => {
      await clock.advance(60_000);
      return wanted(credentials.identity.certificatePem);
    };
    await eventually(look, { timeoutMs: 60_000, what: 'another certificate' });
  };
  const isValid = (certificatePem: string): boolean => {
    const { fromMs, untilMs } = validityOf(certificatePem);
    return fromMs <= clock.wallTimeMs() && clock.wallTimeMs() < untilMs;
  };
  return { clock, store, credentials, stateDirectory, identity, start, shown, isValid };
}

describe('the certificate of a manager', () => {
  it('is renewed before it runs out where no worker does that', async () => {
    const { clock, credentials, stateDirectory, identity, start, shown } = await aManager();
    start();
    clock.jump(70 * DAY_MS);
    await clock.advance(60_000);
    expect(credentials.identity).toEqual(identity);
    clock.jump(7 * DAY_MS);
    await clock.advance(60_000);
    await shown((certificatePem) => certificatePem !== identity.certificatePem);
    expect(validityOf(credentials.identity.certificatePem).untilMs).toBeGreaterThan(clock.wallTimeMs() + 89 * DAY_MS);
    expect(credentials.subject.role).toBe('manager');
    expect((await stateDirectory.loadIdentity())?.certificates).toEqual(credentials.identity);
  });

  it('is the one that the worker beside it has got, once there is a newer one', async () => {
    const { clock, store, credentials, stateDirectory, identity, start, shown } = await aManager();
    start();
    clock.jump(50 * DAY_MS);
    await clock.advance(60_000);
    const { privateKeyPem, requestPem } = await signer.createRequest();
    const request = { requestPem, subject: credentials.subject, nowMs: clock.wallTimeMs() };
    const certificatePem = await certify(signer, mustExist(store.view.cluster(), 'the cluster'), request);
    const renewed: NodeIdentity = { ...identity, certificatePem, privateKeyPem };
    await stateDirectory.saveCertificates(renewed);
    await shown((shownPem) => shownPem === certificatePem);
    expect(credentials.identity).toEqual(renewed);
  });

  it.each([
    ['has run out while the machine was off', 400 * DAY_MS],
    ['begins later than now, for the clock was ahead', -30 * DAY_MS],
  ])('is replaced at the start when it %s', async (_when, jumpMs) => {
    const { clock, credentials, start, shown, isValid } = await aManager();
    clock.jump(jumpMs);
    expect(isValid(credentials.identity.certificatePem)).toBe(false);
    start();
    await shown(isValid);
  });

  it('is left alone when the node is to be a worker', async () => {
    const { clock, store, credentials, identity, start } = await aManager();
    const node = mustExist(store.view.get('node', credentials.subject.nodeId), 'the node');
    store.seed({ action: 'update', kind: 'node', object: { ...node, spec: { ...node.spec, role: 'worker' } } });
    clock.jump(80 * DAY_MS);
    start();
    await clock.advance(60_000);
    await stop.now();
    expect(credentials.identity).toEqual(identity);
  });
});
