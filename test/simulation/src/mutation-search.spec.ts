import type { Finding } from '@skep/testing/simulation';
import { expect, it } from 'vitest';
import { findSeedOf } from './mutation-search.ts';
import type { Mutation } from './mutation-tools.ts';

const BUG: Mutation = { name: 'loses rows', foundBy: { checker: 'volumes', seed: 7, text: /lost/ } };
const WANTED: Finding = { checker: 'volumes', text: 'a row is lost' };
const UNRELATED: Readonly<Record<number, Finding>> = {
  2: { checker: 'volumes', text: 'two writers' },
  7: { checker: 'harness', text: 'a call is lost' },
};

function search(findings: Readonly<Record<number, Finding>>): Promise<number> {
  return findSeedOf(BUG, async (seed) => ({ finding: findings[seed] }));
}

it('tries the recorded seed first', async () => {
  expect(await search({ 1: WANTED, 7: WANTED })).toBe(7);
});

it('searches past unrelated findings, up to seed 300', async () => {
  expect(await search({ ...UNRELATED, 300: WANTED })).toBe(300);
  await expect(search({ 301: WANTED })).rejects.toThrow('No checker reported anything.');
});

it('says which checkers reported instead', async () => {
  await expect(search(UNRELATED)).rejects.toThrow(
    'instead:\nharness, first in seed 7: a call is lost\nvolumes, first in seed 2: two writers',
  );
});
