import { SimRandom, VirtualClock } from '@skep/testing';
import { expect, it, vi } from 'vitest';
import { PAGE_BYTES_MAX } from '../base/paging.ts';
import { HELD_LISTS_MAX, HELD_MS_MAX, HeldLists } from './held-lists.ts';

const itemsOf = (count, text = '') => Array.from({ length: count }, (_, id) => ({ id, text }));
const GONE = { code: 'out-of-range' };

function setUp(items) {
  const clock = new VirtualClock();
  const lists = new HeldLists({ clock, random: new SimRandom(1) });
  const read = vi.fn(async () => items);
  const page = (pageSize, pageToken = '', selection = 'shop') => lists.page({ pageSize, pageToken }, selection, read);
  const pages = async (pageSize) => {
    const all = [await page(pageSize)];
    while (all.at(-1).nextPageToken) all.push(await page(pageSize, all.at(-1).nextPageToken));
    return all.map((one) => one.items);
  };
  return { clock, read, page, pages };
}

it.each([
  [0, 0, [0]],
  [4, 2, [2, 2]],
  [2_001, 0, [1_000, 1_000, 1]],
  [2_001, undefined, [2_001]],
])('reads %i items once for a page size of %s', async (count, pageSize, sizes) => {
  const { read, pages } = setUp(itemsOf(count));
  const all = await pages(pageSize);
  expect(all.map(({ length }) => length)).toEqual(sizes);
  expect(all.flat()).toEqual(itemsOf(count));
  expect(read).toHaveBeenCalledOnce();
});

it.each([
  [0.4, [2, 1]],
  [1.1, [1, 1, 1]],
])('ends a page at its limit of bytes, with items of %d times that', async (share, sizes) => {
  const all = await setUp(itemsOf(3, 'x'.repeat(share * PAGE_BYTES_MAX))).pages(0);
  expect(all.map(({ length }) => length)).toEqual(sizes);
});

it('keeps a list for a minute after each page', async () => {
  const { clock, page } = setUp(itemsOf(9));
  let token = '';
  for (const id of [0, 1, 2]) {
    const { items, nextPageToken } = await page(1, token);
    expect(items).toMatchObject([{ id }]);
    token = nextPageToken;
    await clock.advance(HELD_MS_MAX - 1);
  }
  await clock.advance(1);
  await expect(page(1, token)).rejects.toMatchObject(GONE);
});

it('drops the list that was used longest ago', async () => {
  const { page } = setUp(itemsOf(9));
  const tokens = [];
  for (let count = 0; count < HELD_LISTS_MAX; count += 1) tokens.push((await page(1)).nextPageToken);
  const { nextPageToken } = await page(1, tokens[0]);
  await page(1);
  await expect(page(1, tokens[1])).rejects.toMatchObject(GONE);
  expect((await page(1, nextPageToken)).items).toMatchObject([{ id: 2 }]);
});

it('refuses a token for another selection, and keeps the list for its owner', async () => {
  const { page } = setUp(itemsOf(2));
  const { nextPageToken } = await page(1);
  await expect(page(1, nextPageToken, 'blog')).rejects.toMatchObject(GONE);
  expect((await page(1, nextPageToken)).items).toMatchObject([{ id: 1 }]);
});

it.each([
  [1_001, ''],
  [1, 'nonsense'],
  [1, 'a.-1'],
])('refuses the size %i with the token "%s" before it reads', async (pageSize, pageToken) => {
  const { read, page } = setUp([]);
  await expect(page(pageSize, pageToken)).rejects.toMatchObject({ code: 'invalid-argument' });
  expect(read).not.toHaveBeenCalled();
});
