import { aNode, anId } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { TunnelBroker } from './tunnel-broker.ts';
import { EnginePool } from './engine-pool.ts';
import { NodeArrivals } from './node-arrivals.ts';

const ID = anId('one');
const { signal } = new AbortController();

function fixture(state, address = '10.0.0.1') {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const object = aNode({ id: ID, status: { state, address, sinceAtMs: clock.wallTimeMs() } });
  store.seed({ action: 'create', kind: 'node', object });
  const arrivals = new NodeArrivals(store, clock);
  const pool = new EnginePool({ selfNodeId: '', nodes: () => store.view.list('node'), arrivals });
  const register = () => store.seed({ action: 'update', kind: 'node', object: aNode({ id: ID }) });
  return { clock, store, arrivals, pool, register };
}

it.each([
  ['any engine', (pool) => pool.anyEngine(signal)],
  ['that engine', (pool) => pool.reach(ID, signal)],
  ['all engines', async (pool) => (await pool.askAll(async () => 1, signal)).answers[0]?.engine],
])('finds a node that only the leader knows to be ready, for a call to %s', async (_, find) => {
  const { store, pool, register } = fixture('down');
  store.setLeadership({ role: 'follower', isReadyLeader: false });
  store.readBarrier = async () => void register();
  expect((await find(pool))?.nodeId).toBe(ID);
});

it.each([
  ['has just joined', 'unknown', ''],
  ['restarts', 'disconnected', undefined],
])('waits for the only worker, which %s', async (_, state, address) => {
  const { clock, pool, register } = fixture(state, address);
  const found = pool.anyEngine(signal);
  await clock.advance(5_000);
  register();
  await clock.advance(100);
  expect((await found).nodeId).toBe(ID);
});

it('gives up on a worker that stays away, and does not wait for it again', async () => {
  const { clock, pool } = fixture('disconnected');
  const first = pool.anyEngine(signal).catch(({ status }) => status);
  await clock.advance(11_000);
  expect(await first).toBe(503);
  await expect(pool.anyEngine(signal)).rejects.toThrow('No node has a usable Docker Engine');
});

it.each([
  ['ready', {}, true],
  ['unknown', {}, true],
  ['disconnected', {}, false],
  ['ready', { containerId: 'c', port: 80 }, false],
])('dials a %s node (%o) again for a limited time: %s', async (state, target, isRepeated) => {
  const { clock, arrivals } = fixture(state);
  let count = 0;
  const broker = new TunnelBroker({
    clock,
    random: { objectId: () => String((count += 1)) },
    isExpected: (nodeId) => arrivals.isExpected(nodeId),
    requestTunnel: () => Promise.reject(new RpcError('unavailable', 'No session.')),
  });
  const outcome = broker.dial({ nodeId: ID, ...target }, signal).catch(({ code }) => code);
  await clock.advance(5_000);
  expect([await outcome, count > 1]).toEqual(['unavailable', isRepeated]);
});
