import type { ServiceMode, ServiceSpec } from '@skep/contracts';
import { aNode, anId, aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../../testing/memory-replicated-store.ts';
import { refuseOversizedService } from './service-size.ts';

const replicas = (count: number): ServiceMode => ({ kind: 'replicated', replicas: count });

function specOf(envBytes: number, mode: ServiceMode, name = 'web'): ServiceSpec {
  const task = { container: { env: [`V=${'x'.repeat(envBytes)}`] } };
  return { ...aService({ spec: { annotations: { name }, task } }).spec, mode };
}

function storeWith(...specs: ServiceSpec[]) {
  const store = new MemoryReplicatedStore();
  for (const spec of specs) {
    store.seed({
      action: 'create',
      kind: 'service',
      object: { ...aService({ id: anId(spec.annotations.name) }), spec },
    });
  }
  return store;
}

describe('the size of a service', () => {
  it.each([
    ['the most replicas of an ordinary definition', specOf(300, replicas(100_000))],
    ['as many large tasks as fit', specOf(900_000, replicas(149))],
  ])('is accepted for %s', (_what, spec) => {
    expect(() => refuseOversizedService(storeWith().view, spec, '')).not.toThrow();
  });

  it.each([
    ['replicas', specOf(900_000, replicas(150))],
    ['job completions', specOf(900_000, { kind: 'replicated-job', totalCompletions: 150 })],
    ['the nodes of a global service', specOf(900_000, { kind: 'global' })],
    [
      "the autoscaler's maximum",
      aService({ spec: { ...specOf(900_000, replicas(1)), autoscale: { minReplicas: 1, maxReplicas: 150 } } }).spec,
    ],
  ])('counts %s', (_what, spec) => {
    const store = storeWith();
    for (let at = 0; at < 150; at += 1) store.seed({ action: 'create', kind: 'node', object: aNode({ id: `n${at}` }) });

    expect(() => refuseOversizedService(store.view, spec, '')).toThrow(
      /150 tasks of .* the limit for one service is 128 MiB\. Run at most 149 tasks/,
    );
  });

  it('leaves a task room for its status', () => {
    expect(() => refuseOversizedService(storeWith().view, specOf(1_000_000, replicas(1)), '')).toThrow(
      'the limit is 960 KiB',
    );
  });

  it("counts towards the cluster's limit", () => {
    const { view } = storeWith(...['a', 'b', 'c', 'd'].map((name) => specOf(900_000, replicas(148), name)));

    expect(() => refuseOversizedService(view, specOf(900_000, replicas(149), 'a'), anId('a'))).not.toThrow();
    expect(() => refuseOversizedService(view, specOf(900_000, replicas(10)), '')).toThrow(
      'the limit for the cluster is 512 MiB',
    );
  });

  it('may stay or shrink, but not grow, when it was stored above the limit', () => {
    const { view } = storeWith(specOf(1_000_000, replicas(2_000)));
    const scale = (count: number) => () =>
      refuseOversizedService(view, specOf(1_000_000, replicas(count)), anId('web'));

    expect(scale(2_000)).not.toThrow();
    expect(scale(1_000)).not.toThrow();
    expect(scale(2_001)).toThrow('128 MiB');
  });
});
