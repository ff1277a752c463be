import { emptyServiceSpec } from '@skep/objects';
import { expect, it } from 'vitest';
import { serviceWarningsOf } from './service-warnings.ts';

it("warns if an older manager has dropped a route's options", () => {
  const specOf = (options) => ({ ...emptyServiceSpec('web', 'web:1'), routes: { items: [{ host: 'a', ...options }] } });
  const sent = specOf({ exact: true });
  expect(serviceWarningsOf({ service: { spec: sent } }, sent)).toEqual([]);
  expect(serviceWarningsOf({ service: { spec: specOf({}) } }, sent)).toEqual([
    expect.stringContaining('without exact'),
  ]);
});
