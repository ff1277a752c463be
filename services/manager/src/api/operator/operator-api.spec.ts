import { services } from '@skep/contracts';
import { watchOf } from '@skep/objects';
import { aNode } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, operatorApiOf, RecordedOutput } from '../../../testing/control-fixture.ts';
import type { AnyHandler } from './forwarding.ts';
import { OPERATOR_METHODS } from './methods.ts';

const METHODS = Object.entries(OPERATOR_METHODS).flatMap(([service, rows]) =>
  Object.entries(rows).map(([name, row]) => ({ service, name, ...row })),
);
const manager = (nodeId: string) => ({ kind: 'certificate', role: 'manager', clusterId: 'c', nodeId }) as const;

function apiWithoutTransport() {
  const { store, dependencies } = controlFixture();
  store.seed(
    { action: 'create', kind: 'node', object: aNode({ id: 'm2', spec: { role: 'manager' } }) },
    { action: 'create', kind: 'node', object: aNode({ id: 'demoted', spec: { role: 'worker' } }) },
  );
  const api = operatorApiOf(dependencies);
  const handlerOf = (service: string, name: string) =>
    (api as unknown as Record<string, Record<string, AnyHandler>>)[service]?.[name] as AnyHandler;
  return { store, api, handlerOf };
}

describe('the operator API without a transport', () => {
  it.each([
    { who: 'an anonymous caller', caller: { kind: 'anonymous' } as const },
    { who: 'a worker', caller: { ...manager('demoted'), role: 'worker' } as const },
    { who: 'a demoted manager', caller: manager('demoted') },
    { who: 'a removed manager', caller: manager('removed') },
  ])('refuses every method to $who', async ({ caller }) => {
    const { handlerOf } = apiWithoutTransport();
    for (const { service, name } of METHODS) {
      const { code } = await failureOf(handlerOf(service, name)({}, aCall({ caller }), new RecordedOutput()));
      expect(`${name} ${code}`).toBe(`${name} permission-denied`);
    }
  });

  it('ends an open stream when its caller is removed', async () => {
    const { store, api } = apiWithoutTransport();
    const out = new RecordedOutput();
    const watch = failureOf(api.Control.watch(watchOf({}), aCall({ caller: manager('m2') }), out));
    await out.received(1);

    store.seed({ action: 'remove', kind: 'node', id: 'm2' });

    expect((await watch).code).toBe('permission-denied');
  });

  it('forwards a rebalance from a follower', async () => {
    const here = controlFixture();
    const leader = controlFixture();
    here.store.setLeadership({ role: 'follower', isReadyLeader: false, leaderAddress: '10.0.0.2:2377' });
    const leaderClient = () => ({ rebalanceCluster: () => leader.handlers.rebalanceCluster({}, aCall()) });
    const before = leader.store.view.versionIndex;

    await operatorApiOf(here.dependencies, { leaderClient }).Control.rebalanceCluster({}, aCall());

    expect(leader.store.view.versionIndex).toBe(before + 1);
  });

  it('has a row for every method of its services, and runs every write to the store on the leader', () => {
    const contract = Object.keys(OPERATOR_METHODS).flatMap((service) => Object.keys(services[service] ?? {}));
    expect(METHODS.map(({ name }) => name).sort()).toEqual(contract.sort());
    const localWrites = METHODS.filter(({ effect, runs }) => effect === 'write' && runs !== 'leader');
    expect(localWrites.map(({ name }) => name)).toEqual(['dialNode']);
  });
});
