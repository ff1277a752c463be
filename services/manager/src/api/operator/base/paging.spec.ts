import { aCluster, aNetwork, anId, aService } from '@skep/objects/testing';
import { HISTORY_EVENTS_MAX, Store } from '@skep/store';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { failureOf } from '../../../../testing/control-fixture.ts';
import { PAGE_BYTES_MAX, type Page, PagedView, type PageRequest } from './paging.ts';

/** A page of objects that never change. */
function cutPage<T extends { readonly id: string }>(
  all: readonly T[],
  request: PageRequest,
  accepts?: (object: T) => boolean,
): Page<T> {
  return new PagedView(new Store(), request).cut(all, accepts);
}

const objects = (count: number) => Array.from({ length: count }, (_, at) => ({ id: String(at).padStart(25, '0') }));

describe('cutPage', () => {
  it('gives every accepted object once, in order, whatever the size of the pages', () => {
    fc.assert(
      fc.property(
        fc.nat({ max: 60 }),
        fc.integer({ min: 1, max: 20 }),
        fc.integer({ min: 1, max: 4 }),
        (count, pageSize, nth) => {
          const all = objects(count);
          const accepts = (object: { id: string }) => Number(object.id) % nth === 0;
          const seen: { id: string }[] = [];
          let pageToken = '';
          do {
            const page = cutPage(all, { pageSize, pageToken }, accepts);
            expect(page.items.length).toBeLessThanOrEqual(pageSize);
            seen.push(...page.items);
            pageToken = page.nextPageToken;
          } while (pageToken !== '');
          expect(seen).toEqual(all.filter(accepts));
        },
      ),
    );
  });

  it('ends a page of large objects before it outgrows an answer, but never without one', () => {
    const sizes = [0.4, 0.4, 0.4, 1.1, 0.1];
    const large = sizes.map((share, at) =>
      aService({ id: anId(`s${at}`), spec: { annotations: { labels: { x: 'y'.repeat(PAGE_BYTES_MAX * share) } } } }),
    );
    const pages: number[] = [];
    for (let pageToken = '', isOver = false; !isOver; isOver = pageToken === '') {
      const page = cutPage(large, { pageSize: 0, pageToken });
      pages.push(page.items.length);
      pageToken = page.nextPageToken;
    }
    expect(pages).toEqual([2, 1, 1, 1]);
  });

  it.each([
    [{ pageSize: 1_001, pageToken: '' }],
    [{ pageSize: -1, pageToken: '' }],
    [{ pageSize: 1, pageToken: 'Not An Id' }],
    [{ pageSize: 1, pageToken: anId('only') }],
    [{ pageSize: 1, pageToken: `1.Not An Id` }],
  ])('refuses %j', (request) => {
    expect(() => cutPage(objects(3), request)).toThrow(/page_(size|token)/);
  });
});

describe('the pages of a list', () => {
  function networks(...actions: readonly (readonly ['create' | 'remove', string])[]): (store: Store) => void {
    return (store) => {
      for (const [action, name] of actions) {
        const object = aNetwork({ id: anId(name), spec: { annotations: { name } } });
        const change =
          action === 'create'
            ? ({ action, kind: 'network', object } as const)
            : ({ action, kind: 'network', id: object.id } as const);
        store.apply(store.versionIndex + 1, { atMs: 1, preconditions: [], actions: [change] });
      }
    };
  }

  it('are all of the version of the first, whatever comes and goes meanwhile, and on another manager', () => {
    const store = new Store();
    store.apply(1, {
      atMs: 1,
      preconditions: [],
      actions: [{ action: 'create', kind: 'cluster', object: aCluster() }],
    });
    networks(['create', 'b'], ['create', 'd'], ['create', 'f'])(store);
    const first = new PagedView(store, { pageSize: 1, pageToken: '' });
    const { items, nextPageToken } = first.cut(first.view.list('network'));
    expect(items.map(({ id }) => id)).toEqual([anId('b')]);
    networks(['create', 'c'], ['remove', 'f'], ['remove', 'b'], ['create', 'a'])(store);
    for (const manager of [store, Store.restore(store.exportSnapshot().lines())]) {
      const rest = new PagedView(manager, { pageSize: 10, pageToken: nextPageToken });
      expect(rest.cut(rest.view.list('network')).items.map(({ id }) => id)).toEqual([anId('d'), anId('f')]);
    }
  });

  it('say so when that version can no longer be seen', async () => {
    const store = new Store();
    networks(['create', 'a'], ['create', 'b'])(store);
    const first = new PagedView(store, { pageSize: 1, pageToken: '' });
    const { nextPageToken: pageToken } = first.cut(first.view.list('network'));
    for (let turn = 0; turn <= HISTORY_EVENTS_MAX / 2; turn += 1) networks(['create', 'x'], ['remove', 'x'])(store);
    const failure = await failureOf((async () => new PagedView(store, { pageSize: 1, pageToken }))());
    expect(failure.code).toBe('out-of-range');
    expect(failure.message).toContain('List again from the first page');
    const lagging = new Store();
    expect((await failureOf((async () => new PagedView(lagging, { pageSize: 1, pageToken }))())).code).toBe(
      'out-of-range',
    );
  });
});
