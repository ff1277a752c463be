import { aCluster, aNode, VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NodeEnd } from '../../../testing/node-end.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { UsageBoard } from '../autoscaling/usage-board.ts';
import { Dispatcher } from './dispatcher.ts';

const NODE = aNode();

async function aLeader() {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  store.seed(
    { action: 'create', kind: 'cluster', object: aCluster() },
    { action: 'create', kind: 'node', object: NODE },
  );
  const random = { nextInt: (low) => low, objectId: () => 'session' };
  const usages = new UsageBoard({ store, clock });
  const dispatcher = new Dispatcher({ failures: NO_FAILURES, store, clock, usages, random, logger: silentLogger() });
  const stop = new AbortController();
  const running = dispatcher.run(stop.signal);
  onTestFinished(() => (stop.abort(), running));
  await clock.settle();
  /** Resolves with the refusal, if there is one. */
  const register = async (skepVersion) => {
    const end = new NodeEnd(NODE.id);
    end.say({ kind: 'register', description: { ...NODE.description, skepVersion }, advertiseAddress: '10.0.0.1' });
    const context = { caller: { kind: 'certificate', nodeId: NODE.id, role: 'worker' }, signal: stop.signal };
    let refusal;
    dispatcher.serve(end.requests(), context, { write: async () => undefined }).catch((error) => (refusal = error));
    await clock.advance(2_000);
    return refusal?.message;
  };
  return { clock, register, status: () => store.view.get('node', NODE.id).status };
}

it.each(['0.5.0', '0.10.0', '1.0.0'])('accepts a worker of %s', async (version) => {
  const { register, status } = await aLeader();
  expect([await register(version), status().state]).toEqual([undefined, 'ready']);
});

it.each([undefined, '0.4.0'])('refuses a worker of %s, which is down only once it stops asking', async (version) => {
  const { clock, register, status } = await aLeader();
  for (let attempt = 0; attempt < 30; attempt += 1) expect(await register(version)).toContain('older than Skep 0.5.0');
  expect(status()).toMatchObject({ state: 'unknown', refusal: { reason: expect.stringContaining('Install the') } });
  await clock.advance(60_000);
  expect(status().state).toBe('down');
});
