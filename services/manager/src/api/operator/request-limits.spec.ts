import { emptyNetworkSpec, emptyServiceSpec } from '@skep/objects';
import { aNetwork, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, operatorApiOf } from '../../../testing/control-fixture.ts';
import { withRequestLimits } from './request-limits.ts';

const namesOf = (count: number) => Array.from({ length: count }, (_, at) => `n${at}`);

function networkSpec(labelCount: number) {
  const labels = Object.fromEntries(namesOf(labelCount).map((name) => [name, '']));
  return { ...emptyNetworkSpec('large'), annotations: { name: 'large', labels } };
}

function fixture() {
  const { store, dependencies } = controlFixture();
  return { store, control: withRequestLimits(operatorApiOf(dependencies), store).Control };
}

describe('the limits on the entries of a request', () => {
  it('accept a spec at the limit, and refuse one above it', async () => {
    const { control } = fixture();
    expect(await failureOf(control.createNetwork({ spec: networkSpec(10_001) }, aCall()))).toEqual({
      code: 'invalid-argument',
      message: 'spec: there are over 10000 labels, variables, options and list entries in total. Use fewer.',
    });
    expect((await failureOf(control.createNetwork({ spec: networkSpec(10_000) }, aCall()))).code).toBe('ok');
  });

  it('let a stored object above the limit be planned and updated, but not grow', async () => {
    const { store, control } = fixture();
    const networkId = anId('large');
    store.seed({ action: 'create', kind: 'network', object: aNetwork({ id: networkId, spec: networkSpec(10_005) }) });
    const { meta, spec: stored } = store.view.get('network', networkId);
    const codesFor = async (count: number) => {
      const spec = { ...stored, annotations: networkSpec(count).annotations };
      const plan = await failureOf(control.planChanges({ changes: [{ kind: 'network', spec }] }, aCall()));
      const update = await failureOf(
        control.updateNetwork({ networkId, versionIndex: meta.versionIndex, spec }, aCall()),
      );
      return [plan.code, update.code];
    };
    expect(await codesFor(10_006)).toEqual(['invalid-argument', 'invalid-argument']);
    expect(await codesFor(10_004)).toEqual(['ok', 'ok']);
  });

  it('refuse a long list before it is validated', async () => {
    const spec = emptyServiceSpec('web', 'nginx');
    const backups = { items: Array.from({ length: 129 }, () => ({})) };
    const { message } = await failureOf(fixture().control.createService({ spec: { ...spec, backups } }, aCall()));
    expect(message).toBe('spec.backups.items: there are over 128 entries. Use fewer.');
  });

  it('refuse a long template that would be expanded for each task', async () => {
    const spec = emptyServiceSpec('web', 'nginx');
    const task = { ...spec.task, container: { ...spec.task.container, hostname: `a${'{{""}}'.repeat(1_000)}` } };
    const { message } = await failureOf(fixture().control.createService({ spec: { ...spec, task } }, aCall()));
    expect(message).toBe('spec.task.container.hostname: there are over 4096 characters. Use fewer.');
  });

  it('refuse a long filter', async () => {
    const { message } = await failureOf(fixture().control.listServices({ references: namesOf(100_001) }, aCall()));
    expect(message).toMatch(/^request: there are over 100000 /);
  });
});
