import { aNetwork, aSecret, aService, aTask } from '@skep/objects/testing';
import { withSpec } from '@skep/orchestration';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, operatorApiOf } from '../../../../testing/control-fixture.ts';

const network = aNetwork({ id: 'oldnetwork'.padEnd(25, '0'), spec: { annotations: { name: 'old' } } });
const secret = aSecret();
const files = { secrets: [{ source: secret.id, name: 'old', target: 'old' }], configs: [] };
const dependsOn = { services: [{ service: 'migrate', condition: 'completed' }] };
const old = aService({
  spec: { dependsOn, task: { networks: [{ target: network.id, aliases: [] }], container: { files } } },
});

describe("the network and the secret of a dependent service's old version", () => {
  it.each([
    ['stay before its update has begun', undefined, 'running', 'failed-precondition'],
    ['stay while its update waits without a task', 'updating', 'shutdown', 'failed-precondition'],
    ['can go after its update', 'completed', 'shutdown', undefined],
  ])('%s', async (_name, state, desiredState, code) => {
    const { dependencies, store } = controlFixture();
    const updated = withSpec(old, aService({ spec: { dependsOn } }).spec, { now: 1 });
    const service = { ...updated, ...(state && { updateStatus: { state, startedAtMs: 1, message: '' } }) };
    const task = aTask({ serviceId: old.id, spec: old.spec.task, desiredState });
    store.seed(
      ...Object.entries({ network, secret, service, task }).map(([kind, object]) => ({
        action: 'create',
        kind,
        object,
      })),
    );
    const { Control } = operatorApiOf(dependencies);
    const outcomes = await Promise.allSettled([
      Control.removeNetwork({ reference: network.id }, aCall()),
      Control.removeSecret({ reference: secret.id }, aCall()),
    ]);
    expect(outcomes.map(({ status, reason }) => [status, reason?.code])).toEqual(
      Array(2).fill([code ? 'rejected' : 'fulfilled', code]),
    );
  });
});
