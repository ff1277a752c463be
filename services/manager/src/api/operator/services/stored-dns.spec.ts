import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../../testing/memory-replicated-store.ts';
import { prepareSpec } from './service-draft.ts';

it('accepts a line break in a DNS option only while the stored service has the same', () => {
  const withOption = (option: string) =>
    aService({
      spec: {
        task: {
          container: { dns: { nameservers: [], search: [], options: [option] } },
          networks: [{ target: 'host', aliases: [] }],
        },
      },
    }).spec;
  const service = aService({ spec: withOption('a\nb') });
  const store = new MemoryReplicatedStore();
  store.seed({ action: 'create', kind: 'service', object: service });
  expect(prepareSpec(store.view, service.spec, { serviceId: service.id }).task.container.dns?.options).toEqual([
    'a\nb',
  ]);
  expect(() => prepareSpec(store.view, withOption('a\nc'), { serviceId: service.id })).toThrow(/invalid value "a\\nc"/);
  expect(() => prepareSpec(store.view, service.spec, { serviceId: '' })).toThrow(/line breaks/);
});
