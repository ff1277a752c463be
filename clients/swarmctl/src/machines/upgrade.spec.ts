import { STACK_LABEL } from '@skep/objects';
import { expect, it } from 'vitest';
import { planUpgrade } from './upgrade.ts';

function withBind(name, readOnly) {
  const mounts = [{ type: 'bind', source: '/srv/data', target: '/data', readOnly }];
  const task = { container: { labels: { [STACK_LABEL]: 'shop' }, mounts } };
  return { service: { spec: { annotations: { name, labels: {} }, mode: { kind: 'replicated', replicas: 1 }, task } } };
}

it.each([
  [10, expect.stringMatching(/no longer fail over.*: shop_db\.$/)],
  [11, undefined],
])('names the services that lose their failover in an upgrade from level %i', async (featureLevel, advice) => {
  const health = { cluster: { featureLevel }, services: [withBind('shop_db', false), withBind('shop_web', true)] };
  const packages = { release: { version: '0.4.0', featureLevel: 11 } };
  expect((await planUpgrade({ health, targets: [] }, { packages }).finish())[1]).toEqual(advice);
});
