import { aNode, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import type { ChangeEvent, CommitEvent } from './types.ts';
import { watchFilterOf, type WatchSelection } from './watch-selection.ts';

function selected(commit: CommitEvent, selection: Partial<WatchSelection>): readonly string[] {
  const whole = { kinds: [], ids: [], serviceId: '', nodeId: '', names: [], labels: {}, ...selection };
  return commit.events.filter(watchFilterOf(whole)).map((event) => event.object.id);
}

describe('watchFilterOf', () => {
  const labels = { tier: 'front' };
  const commit: CommitEvent = {
    versionIndex: 2,
    events: [
      {
        action: 'created',
        kind: 'service',
        object: aService({ id: 's', spec: { annotations: { name: 'web', labels } } }),
      },
      {
        action: 'created',
        kind: 'task',
        object: aTask({ id: 't', serviceId: 's', serviceName: 'Web', nodeId: 'n', spec: { container: { labels } } }),
      },
      { action: 'created', kind: 'task', object: aTask({ id: 'u', serviceId: 'other', serviceName: 'other' }) },
      { action: 'removed', kind: 'node', object: aNode({ id: 'n' }) },
    ],
  };

  it.each<[string, Partial<WatchSelection>, string[]]>([
    ['everything', {}, ['s', 't', 'u', 'n']],
    ['a service and its tasks', { serviceId: 's' }, ['s', 't']],
    ['the tasks of a service', { kinds: ['task'], serviceId: 's' }, ['t']],
    ['two ids', { ids: ['n', 'u'] }, ['u', 'n']],
    ['an id of another kind', { kinds: ['node'], ids: ['t'] }, []],
    ['a node and its tasks', { nodeId: 'n' }, ['t', 'n']],
    ['names, whatever their case', { names: ['WEB', 'api'] }, ['s', 't']],
    ['labels', { labels }, ['s', 't']],
    ['labels that are not all there', { labels: { tier: 'front', zone: 'b' } }, []],
  ])('takes %s', (_name, selection, want) => {
    expect(selected(commit, selection)).toEqual(want);
  });

  const web = aService({ id: 's', spec: { annotations: { name: 'web', labels } } });
  const renamed = aService({ id: 's', spec: { annotations: { name: 'api', labels } } });
  const plain = aService({ id: 's', spec: { annotations: { name: 'web' } } });
  const placed = aTask({ id: 't', nodeId: 'n', spec: { container: { labels } } });
  const moved = { ...placed, nodeId: 'm' };

  it.each<[string, ChangeEvent, Partial<WatchSelection>]>([
    ['loses the label', { action: 'updated', kind: 'service', object: plain, previous: web }, { labels }],
    ['gets the label', { action: 'updated', kind: 'service', object: web, previous: plain }, { labels }],
    ['is renamed', { action: 'updated', kind: 'service', object: renamed, previous: web }, { names: ['Web'] }],
    ['leaves the node', { action: 'updated', kind: 'task', object: moved, previous: placed }, { nodeId: 'n', labels }],
  ])('tells of an object that %s', (_name, event, selection) => {
    expect(selected({ versionIndex: 3, events: [event] }, selection)).toEqual([event.object.id]);
  });

  it('does not take an object that never was all that is asked for', () => {
    const event = { action: 'updated', kind: 'service', object: renamed, previous: plain } as const;
    expect(selected({ versionIndex: 3, events: [event] }, { names: ['web'], labels })).toEqual([]);
  });
});
