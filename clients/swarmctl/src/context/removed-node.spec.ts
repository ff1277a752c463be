import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ContextStore } from './context-store.ts';
import { forgetNode } from './removed-node.ts';

const node = (id, label, manager?) => ({
  id,
  description: { hostname: id },
  spec: { labels: { 'skep.ssh': label } },
  status: { address: `${id}.internal` },
  manager,
});
const NODES = [node('m1', 'a@m1', {}), node('m2', 'a@m2', {}), node('w', 'a@m1:2222'), node('former', 'a@m2')];
const urls = (accounts) => accounts.split(' ').map((account) => `ssh://${account}`);

it.each([
  ['a worker behind the same host', 'w', 'a@m1 a@m1:2222', 'a@m1', false],
  ['another account and the advertised address', 'm1', 'b@m1:22 m1.internal a@m2', 'a@m2', false],
  ['a node whose machine has joined again', 'former', 'a@m1 a@m2', 'a@m1 a@m2', false],
  ['a node while an alias leads to a manager', 'm1', 'alias a@m1', 'alias', false],
  ['the only known manager', 'm1', 'a@m1 a@m1:2222', 'a@m1:2222', true],
  ['the only machine', 'm1', 'a@m1', 'a@m1', true],
])('updates a context after the removal of %s', (_, removed, before, after, isWarned) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'contexts-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = new ContextStore({ SKEP_CONFIG: directory });
  store.write('prod', { transport: 'ssh', clusterId: 'c', managerAddresses: urls(before) });
  const gone = NODES.find(({ id }) => id === removed);
  const warnings = forgetNode({ name: 'prod', store }, gone, NODES, urls(before)[0]);
  expect(store.read('prod').managerAddresses).toEqual(urls(after));
  expect(warnings).toEqual(isWarned ? [expect.stringContaining('node add --new-cluster prod a@m2')] : []);
});
