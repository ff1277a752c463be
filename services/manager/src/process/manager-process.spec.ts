import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RpcChannel } from '@skep/adapter-grpc';
import { createMetricsRegistry } from '@skep/adapter-prometheus';
import { StateDirectory } from '@skep/adapter-state-dir';
import { X509Signer } from '@skep/adapter-x509';
import { LoopClock, SimRandom } from '@skep/testing';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createClusterObjects } from '../cluster/ca/bootstrap.ts';
import { ManagerMetrics } from '../monitoring/metrics/manager-metrics.ts';
import { silentLogger } from '../../testing/silent-logger.ts';
import { ManagerProcess } from './manager-process.ts';

let parent = '';
beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'skep-process-'));
});
afterEach(() => rm(parent, { recursive: true, force: true }));

/** Starts a manager whose cluster does not answer, and resolves once it has asked to be taken in. */
async function aWaitingManager() {
  const clock = LoopClock.withRealIo();
  const random = new SimRandom(1);
  const signer = new X509Signer();
  const stateDirectory = await StateDirectory.open(join(parent, 'state'));
  const { nodeId, clusterId, identity } = await createClusterObjects({ signer, clock, random });
  const addresses = {
    managerAddresses: ['127.0.0.1:1'],
    advertiseAddress: '127.0.0.1:2',
    listenAddress: '127.0.0.1:0',
  };
  const settings = { nodeId, clusterId, role: 'manager', ...addresses } as const;
  await stateDirectory.saveIdentity({ settings, certificates: identity });
  const asked = Promise.withResolvers<void>();
  const logger = { ...silentLogger(), warn: (event: string) => event === 'raft-join-failed' && asked.resolve() };
  const manager = new ManagerProcess({
    dockerApiAddress: '',
    dashboardAddress: '',
    metricsAddress: '',
    dockerApiSocketPath: '/run/skep/docker-api.sock',
    socketPath: join(parent, 'manager.sock'),
    stateDirectory,
    signer,
    clock,
    random,
    logger,
    metrics: new ManagerMetrics(createMetricsRegistry('manager'), clock),
    productVersion: '1.2.3',
    hostname: 'm1',
    snapshots: { snapshotEntries: 1_000, snapshotBytes: 1_000_000, keepOldSnapshots: 1 },
  });
  const running = manager.run();
  await asked.promise;
  return { manager, running };
}

it('a manager that is stopped while it waits to be taken into its cluster ends as one that was', async () => {
  const { manager, running } = await aWaitingManager();
  manager.end();
  await expect(running).resolves.toBeUndefined();
});

it('a manager that is starting tells clients to try again, not that it has no cluster', async () => {
  const { manager, running } = await aWaitingManager();
  const channel = new RpcChannel({ address: `unix://${join(parent, 'manager.sock')}` });
  try {
    await expect(channel.client('Control').getManagerStatus({}, { deadlineMs: 60_000 })).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringContaining('This manager is starting'),
    });
  } finally {
    channel.close();
    manager.end();
    await running;
  }
});
