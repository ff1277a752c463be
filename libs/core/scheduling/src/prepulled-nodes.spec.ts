import { aService, anId } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { Scenario } from '../testing/scenario.ts';

/** An update replaces web-old on the busy node `a`, while `b` has fewer tasks. */
function anUpdate({ isPrepulled = true, node = {}, prepull } = {}) {
  const updateStatus = { state: 'updating', startedAtMs: 1, ...(isPrepulled ? { prepulledAtMs: 2 } : {}) };
  return new Scenario()
    .node('a', node)
    .node('b')
    .create({ action: 'create', kind: 'service', object: aService({ id: anId('web'), updateStatus }) })
    .task('db-1', { on: 'a' })
    .task('db-2', { on: 'a' })
    .task('web-old', { on: 'a', task: { specVersion: 1, desiredState: 'shutdown', status: { prepull } } })
    .task('web-new', { task: { specVersion: 2, replacesTaskId: anId('web-old') } });
}

it('places a replacement on the node that has pulled its image', () => {
  expect(anUpdate().run()).toEqual(['web0new → a']);
});

it('prefers that node among nodes with equally many replicas, and counts the replacement there', () => {
  const scenario = anUpdate().task('web-2', { on: 'a' }).task('web-3', { on: 'b' });
  expect(scenario.task('web-next', { task: { specVersion: 2 } }).run()).toEqual(['web0new → a', 'web0next → b']);
});

it.each([
  ['nothing was pulled in advance', () => anUpdate({ isPrepulled: false })],
  ['another node has fewer replicas', () => anUpdate().task('web-2', { on: 'a' })],
  ['that node takes no tasks', () => anUpdate({ node: { spec: { availability: 'pause' } } })],
])('takes the least busy node when %s', (_, scenario) => {
  expect(scenario().run()).toEqual(['web0new → b']);
});

it.each([
  ['has succeeded', {}, 'a'],
  ['is under way', { done: false }, 'b'],
  ['has failed', { error: 'no route' }, 'b'],
  ['belongs to an earlier update', { orderedAtMs: 0 }, 'b'],
])('follows only a prefetch that has brought the image: one that %s', (_, report, node) => {
  const prepull = { orderedAtMs: 1, done: true, pulledBytes: 0, error: '', ...report };
  expect(anUpdate({ isPrepulled: false, prepull }).run()).toEqual([`web0new → ${node}`]);
});
