import { REACH_STARTING_LABEL, STACK_LABEL } from '@skep/objects';
import { aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { startingPeersHint } from './starting-peers.ts';

function member(id, { calls = '', status, labels, target = 'net', test = ['CMD', 'check'], mounts = [] }) {
  const container = { env: [`PEERS=${calls}`], health: { test }, mounts };
  const annotations = { name: `kv_${id}`, labels: { [STACK_LABEL]: 'kv', ...labels } };
  const service = aService({ id, spec: { annotations, task: { container, networks: [{ target, aliases: [] }] } } });
  return { service, task: aTask({ status: { state: 'starting', container: { containerId: 'c' }, ...status } }) };
}

const ONE = { calls: 'http://two:2380' };
const TWO = { calls: 'one,three' };
const SET = { labels: { [REACH_STARTING_LABEL]: 'true' } };
const FILES = { mounts: [{ type: 'bind' }] };

it.each([
  ['members that call each other', ONE, TWO, 'kv_one, kv_two'],
  ['a member between two attempts', { ...ONE, status: { state: 'failed' } }, TWO, 'kv_one, kv_two'],
  ["members with their image's health check", { ...ONE, test: [] }, TWO, 'kv_one, kv_two'],
  ['like members with configuration files', FILES, FILES, 'kv_one, kv_two'],
  ['a peer that still lacks the key', { ...ONE, ...SET }, TWO, 'kv_two'],
  ['replicas that look for each other', { calls: 'tasks.one' }, {}, 'kv_one'],
  ['a service that calls its own name', { calls: 'one:80' }, {}, 'kv_one'],
  ['members that have the key', { ...ONE, ...SET }, { ...TWO, ...SET }, undefined],
  ['replicas that use all-tasks', { calls: 'all-tasks.one:80' }, {}, undefined],
  ['a user with the name of the service', { calls: 'one sql://one:secret@db' }, {}, undefined],
  ['a client of an unhealthy service', ONE, {}, undefined],
  ['a healthy peer', ONE, { ...TWO, status: { state: 'running' } }, undefined],
  ['a peer on another network', ONE, { ...TWO, target: 'other' }, undefined],
  ['a member without a node', { ...ONE, status: { state: 'pending' } }, TWO, undefined],
  ['a crash without a health check', { ...ONE, test: [], status: { state: 'failed' } }, TWO, undefined],
  ['a crash after being healthy', { ...ONE, status: { state: 'failed', runningSinceMs: 1 } }, TWO, undefined],
])('names the services that need the key, if any, for %s', (_, one, two, named) => {
  const members = { one: member('one', one), two: member('two', two) };
  const view = { list: () => [members.one.service, members.two.service], tasksOfService: (id) => [members[id].task] };
  expect(startingPeersHint(view, members.one.service)?.replace(/.*x-reach-starting.* on /, '')).toBe(named);
});
