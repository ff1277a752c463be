import { atOnce } from '@skep/base';
import { aContainer, aNode, anId, aService } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { expect, it } from 'vitest';
import { computeNetworkModel } from '../testing/reference-model.ts';
import { NO_EXPOSURES } from './exposure.ts';
import { NetworkModelCache } from './network-model-cache.ts';

it("forwards a running container's ports on all addresses, unless a service has them", () => {
  const port = { protocol: 'tcp', targetPort: 80, publishedPort: 8080, hostAddress: '' } as const;
  const container = aContainer({ spec: { ports: [port, { ...port, publishedPort: 81, hostAddress: '127.0.0.1' }] } });
  const service = aService({
    endpoint: { ports: [{ name: '', protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' }] },
  });
  const store = Store.of(1, [
    { kind: 'node', object: aNode() },
    { kind: 'container', object: container },
  ]);
  const cache = new NetworkModelCache();
  atOnce(cache.initialSync(store, NO_EXPOSURES));
  const owners = (action?: StoreAction) => {
    const outcome = store.apply(store.versionIndex + 1, {
      atMs: 0,
      preconditions: [],
      actions: action ? [action] : [],
    });
    if (outcome.kind === 'applied') for (const event of outcome.commit.events) cache.follow(event, store);
    cache.update(store, NO_EXPOSURES);
    expect(cache.model.ports).toEqual(computeNetworkModel(store).ports);
    return cache.model.ports.map(({ serviceId }) => serviceId);
  };
  expect(owners()).toEqual([anId('container')]);
  expect(owners({ action: 'create', kind: 'service', object: service })).toEqual([service.id]);
  expect(owners({ action: 'remove', kind: 'service', id: service.id })).toEqual([container.id]);
  expect(owners({ action: 'update', kind: 'container', object: { ...container, state: 'stopped' } })).toEqual([]);
  expect(owners({ action: 'update', kind: 'container', object: container })).toEqual([container.id]);
  expect(owners({ action: 'remove', kind: 'container', id: container.id })).toEqual([]);
});
