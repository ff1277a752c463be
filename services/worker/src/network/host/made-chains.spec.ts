import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HostNetworkError, type RuleChain } from '@skep/adapter-iproute';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { MadeChains } from './made-chains.ts';

const { signal } = new AbortController();

let directory: string;
/** The rules of each chain of ip6tables. */
let kernel: Map<string, string[]>;

const host = {
  removeEmptyChain: async ({ chain }: RuleChain) => {
    if (kernel.get(chain)?.length !== 0) throw new HostNetworkError('refused', 'Directory not empty.');
    kernel.delete(chain);
  },
};
const filter = {
  hostRules: async () => {
    const chains = [...kernel].map(([name, rules]) => `\tchain ${name} {\n${rules.join('\n')}\n\t}\n`);
    return kernel.size === 0 ? undefined : `table ip6 filter {\n${chains.join('\n')}}\n`;
  },
};

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-chains-'));
  kernel = new Map();
});
afterEach(() => rmSync(directory, { recursive: true }));

/** A new instance each time, as after a restart. */
const chains = (): MadeChains => new MadeChains({ host, filter }, directory);

/** Simulates adding a rule to a chain, which creates the chain, and removing the rule again. */
async function useForAWhile(chain: string): Promise<void> {
  await chains().note('ip6tables', new Set([chain]), signal);
  kernel.set(chain, kernel.get(chain) ?? []);
}

it('removes the chains that were made for our rules, and no others', async () => {
  kernel.set('FORWARD', []);
  for (const chain of ['FORWARD', 'INPUT', 'INPUT']) await useForAWhile(chain);
  await chains().removeAll(signal);
  expect([...kernel.keys()]).toEqual(['FORWARD']);
  expect(readdirSync(directory)).toEqual([]);
});

it('leaves a chain that others have begun to use', async () => {
  await useForAWhile('INPUT');
  await useForAWhile('FORWARD');
  kernel.set('INPUT', ['tcp dport 22 accept']);
  await chains().removeAll(signal);
  expect([...kernel.keys()]).toEqual(['INPUT']);
  expect(readdirSync(directory)).toEqual([]);
});
