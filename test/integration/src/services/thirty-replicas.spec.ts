import type { Service, Task } from '@skep/contracts';
import { type ClusterNode, eventually } from '@skep/testing';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { BROKEN_IMAGE, clusterForFile, DEADLINE_MS } from '../cluster-fixture.ts';
import { ReplicaLedger } from './replica-ledger.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-thirty', { managers: 3, workers: 3, brokenImage: true });
const REPLICAS = 30;
/** Of these so many change at a time. */
const PARALLELISM = 10;
/** Thirty containers are much for a small machine that is busy with other things. */
const TIMEOUT_MS = 180_000;
const call = { deadlineMs: DEADLINE_MS };
/** Nothing asks for a second task in a slot before the first has ended. */
const ONE_BY_ONE = { perSlotMax: 1, wantedPerSlotMax: 1 };
/** The old task works until the new one runs. */
const START_FIRST = { runningMin: REPLICAS, perSlotMax: 2, wantedPerSlotMax: 2 };

let ledger: ReplicaLedger;

beforeAll(async () => {
  await eventually(
    async () => {
      const ready = (await fixture.nodes()).filter(({ status }) => status.state === 'ready');
      for (const worker of fixture.cluster.workers) {
        expect(ready.map(({ description }) => description?.hostname)).toContain(worker.name);
      }
    },
    { timeoutMs: TIMEOUT_MS, what: 'all workers are ready' },
  );
  const manager = await fixture.leader();
  const spec = serviceSpec({ name: 'web', replicas: REPLICAS });
  const update = { parallelism: PARALLELISM, delayMs: 0, monitorMs: 500, maxFailureRatio: 0, order: 'start-first' };
  const sinceVersion = (await fixture.status(manager)).appliedIndex;
  const { service } = await fixture.control(manager).createService(
    {
      spec: { ...spec, update: { ...update, failureAction: 'rollback' } as never, rollback: update as never },
    },
    call,
  );
  ledger = new ReplicaLedger(fixture, service.id, sinceVersion);
  ledger.start();
  await allRun();
}, 2 * TIMEOUT_MS);

afterEach(() => {
  expect(ledger.breaches).toEqual([]);
});

afterAll(async () => {
  await ledger.close();
});

async function service(): Promise<Service> {
  return (await fixture.control(await fixture.leader()).getService({ reference: 'web' }, call)).service;
}

/** Waits until the service has its thirty replicas again, one of each slot, all of an image and none to stop. */
async function allRun(image = 'skep/web:1', allowed: (task: Task) => boolean = () => true): Promise<void> {
  await eventually(
    () => {
      const { running } = ledger;
      expect(running.filter((task) => task.spec.container.image === image && allowed(task))).toHaveLength(REPLICAS);
      expect(new Set(running.map(({ slot }) => slot)).size).toBe(REPLICAS);
      expect(running).toHaveLength(REPLICAS);
      expect(ledger.working).toHaveLength(REPLICAS);
    },
    { timeoutMs: TIMEOUT_MS, what: `thirty replicas of ${image}` },
  );
}

async function updateIs(state: string): Promise<void> {
  await eventually(async () => expect((await service()).updateStatus?.state).toBe(state), {
    timeoutMs: TIMEOUT_MS,
    what: `the update is ${state}`,
  });
}

async function nodeIdOf(worker: ClusterNode): Promise<string> {
  const found = (await fixture.nodes()).find(({ description }) => description?.hostname === worker.name);
  if (found === undefined) throw new Error(`no node ${worker.name}`);
  return found.id;
}

function runningOn(nodeId: string): number {
  return ledger.running.filter((task) => task.nodeId === nodeId).length;
}

async function noneRunsOn(worker: ClusterNode): Promise<void> {
  await eventually(
    async () => expect((await worker.host.engine.list()).filter(({ State }) => State === 'running')).toEqual([]),
    { timeoutMs: TIMEOUT_MS, what: `no container runs on ${worker.name}` },
  );
}

async function updateImage(image: string): Promise<void> {
  const [follower] = await fixture.followers();
  await fixture.cluster.mustSwarmctl(['service', 'update', '--detach', '--image', image, 'web'], follower);
}

describe('thirty replicas', { timeout: 2 * TIMEOUT_MS }, () => {
  it('are spread over three workers, ten each', async () => {
    for (const worker of fixture.cluster.workers) expect(runningOn(await nodeIdOf(worker))).toBe(REPLICAS / 3);
  });

  it('are updated start-first with none missing, though the leader dies in the midst of it', async () => {
    ledger.setRule(START_FIRST);
    const leader = await fixture.leader();
    await updateImage('skep/web:2');
    await eventually(
      () => expect(ledger.running.some((task) => task.spec.container.image === 'skep/web:2')).toBe(true),
      { timeoutMs: TIMEOUT_MS, what: 'the first of the new replicas runs' },
    );
    await leader.kill();
    await allRun('skep/web:2');
    await updateIs('completed');
    await leader.start();
  });

  it('go back by themselves from an image that is no good, with none missing', async () => {
    ledger.setRule(START_FIRST);
    const before = new Set(ledger.running.map(({ id }) => id));
    await updateImage(BROKEN_IMAGE);
    await updateIs('rollback-completed');
    await allRun('skep/web:2');
    expect(ledger.running.filter(({ id }) => !before.has(id)).length).toBeLessThanOrEqual(PARALLELISM);
  });

  it('go back by order, with none missing', async () => {
    ledger.setRule(START_FIRST);
    await fixture.cluster.mustSwarmctl(['service', 'rollback', '--detach', '--to', '1', 'web']);
    await allRun('skep/web:1');
    await updateIs('rollback-completed');
  });

  it('leave a node that is drained, and no other task stops', async () => {
    const drained = fixture.cluster.node('w1');
    const nodeId = await nodeIdOf(drained);
    ledger.setRule({ ...ONE_BY_ONE, runningMin: REPLICAS - runningOn(nodeId) });
    await fixture.cluster.mustSwarmctl(['node', 'update', '--availability', 'drain', 'w1']);
    await allRun('skep/web:1', (task) => task.nodeId !== nodeId);
    await noneRunsOn(drained);
    await fixture.cluster.mustSwarmctl(['node', 'update', '--availability', 'active', 'w1']);
  });

  it('move away from a worker that dies, and no other task stops; what it ran ends when it returns', async () => {
    const dead = fixture.cluster.node('w2');
    const nodeId = await nodeIdOf(dead);
    ledger.setRule({ ...ONE_BY_ONE, runningMin: REPLICAS - runningOn(nodeId) });
    ledger.lose(nodeId);
    await dead.kill();
    await allRun('skep/web:1', (task) => task.nodeId !== nodeId);
    await dead.start();
    await noneRunsOn(dead);
    await allRun('skep/web:1', (task) => task.nodeId !== nodeId);
  });
});
