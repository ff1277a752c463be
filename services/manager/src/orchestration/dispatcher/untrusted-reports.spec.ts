import type { SessionRequest } from '@skep/contracts';
import type { Random } from '@skep/ports';
import { PREVIOUS_RELEASE } from '@skep/store';
import { aCluster, aNetwork, aNode, anId, aService, VirtualClock } from '@skep/testing';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { UsageBoard } from '../autoscaling/usage-board.ts';
import { createControllers } from '../controllers.ts';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { NodeEnd } from '../../../testing/node-end.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { Dispatcher } from './dispatcher.ts';

const [NODE, NETWORK] = [anId('n1'), anId('network')];
const text = fc.oneof(
  fc.constantFrom('', '10.64.0.2', '999.1.1.1', '0.0.0.0/0', '10.64.0.0/33', '::', '::/0', 'linux', '__proto__'),
  fc.string({ unit: 'grapheme' }),
);
const number = fc.oneof(fc.constantFrom(0, -1, 1), fc.maxSafeInteger());
const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 3 });
const description = fc.record({
  hostname: text,
  platform: fc.record({ os: text, architecture: text }),
  resources: fc.record({ nanoCpus: number, memoryBytes: number, pids: number }),
  engine: fc.record({ version: text, apiVersion: text, labels: fc.dictionary(text, text, { maxKeys: 2 }) }),
  routes: few(fc.record({ destination: text, device: text })),
  encryption: fc.record({ keys: few(fc.record({ slot: number, publicKey: text, listenPort: number })), problem: text }),
  underlayMtuBytes: number,
  skepVersion: text,
  bootId: text,
  rebootRequired: fc.boolean(),
});
const status = fc.record({
  state: fc.constantFrom('new', 'assigned', 'running', 'complete', 'failed', 'rejected', 'remove', 'orphaned'),
  timestampMs: number,
  runningSinceMs: number,
  message: text,
  error: text,
  container: fc.record({ containerId: text, pid: number, exitCode: number }),
});
const attachment = fc.record({
  networkId: fc.constantFrom(NETWORK, ''),
  containerId: text,
  name: text,
  address: text,
  ipv6Address: text,
  aliases: few(text),
});
const report = fc.oneof(
  fc.record({ kind: fc.constant('description-changed'), description }),
  fc.record({ kind: fc.constant('container-attachments'), attachments: few(attachment) }),
  fc.record({ kind: fc.constant('network-acknowledgement'), version: number }),
  fc.record({ kind: fc.constant('task-statuses'), status }),
);

/** Starts a leader with one node and one service. `failures` collects the errors that end its loops. */
function startLeader(signal: AbortSignal) {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  const task = { networks: [{ target: NETWORK, aliases: [] }] };
  store.seed(
    { action: 'create', kind: 'cluster', object: aCluster({ spec: { nodeDownGraceMs: 60_000 } }) },
    { action: 'create', kind: 'network', object: aNetwork({ id: NETWORK, spec: { attachable: true } }) },
    { action: 'create', kind: 'service', object: aService({ spec: { task } }) },
    { action: 'create', kind: 'node', object: aNode({ id: NODE }) },
  );
  let ids = 0;
  const random: Random = {
    bytes: (size) => new Uint8Array(size),
    nextInt: (low) => low,
    objectId: () => anId(`t${++ids}x`),
  };
  const dependencies = { failures: NO_FAILURES, store, clock, random, logger: silentLogger() };
  const dispatcher = new Dispatcher({ ...dependencies, usages: new UsageBoard(dependencies) });
  const failures: unknown[] = [];
  const loops = [dispatcher, ...createControllers(dependencies)];
  const ended = Promise.all(loops.map((loop) => loop.run(signal).catch((error: unknown) => failures.push(error))));
  return { clock, store, dispatcher, failures, ended };
}

it("keeps the leader's loops running whatever values a node reports", { timeout: 120_000 }, async () => {
  const property = fc.asyncProperty(
    description,
    text,
    fc.array(report, { maxLength: 6 }),
    async (first, address, reports) => {
      const stop = new AbortController();
      const { clock, store, dispatcher, failures, ended } = startLeader(stop.signal);
      await clock.settle();
      const end = new NodeEnd(NODE);
      end.say({
        kind: 'register',
        description: { ...first, skepVersion: PREVIOUS_RELEASE.version },
        advertiseAddress: address,
      });
      const caller = { kind: 'certificate', nodeId: NODE, role: 'worker', clusterId: 'c' } as const;
      const context = { caller, signal: stop.signal, remoteAddress: '' };
      void dispatcher.serve(end.requests(), context, { write: async (response) => end.take(response) }).catch(() => '');
      for (const one of reports) {
        await clock.advance(200);
        const updates =
          'status' in one ? store.view.list('task').map(({ id }) => ({ taskId: id, status: one.status })) : [];
        end.say({ ...one, updates } as SessionRequest);
      }
      await clock.advance(1_500);
      stop.abort();
      await ended;

      expect(end.received[0]?.kind).toBe('registered');
      expect(failures).toEqual([]);
    },
  );

  await fc.assert(property, { numRuns: 60 });
});
