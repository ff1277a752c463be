import type { Mount, Node, TaskVolumes, Volume } from '@skep/contracts';
import { anId, aVolume, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { short, Scenario } from '../testing/scenario.ts';

const PLUGIN: DeepPartial<Node> = {
  description: { volumePlugins: { items: [{ name: 'csi.test', pluginNodeId: 'p', isController: true }] } },
};
const IN_ZONE_A: DeepPartial<Node> = {
  description: {
    volumePlugins: {
      items: [
        { name: 'csi.test', pluginNodeId: 'p', isController: true, topology: { segments: { zone: 'a', rack: '1' } } },
      ],
    },
  },
};

function mount(source: string, readOnly = false, target = '/data'): Mount {
  return { type: 'cluster', source, target, readOnly, tmpfsSizeBytes: 0 };
}

function volume(name: string, over: DeepPartial<Volume> = {}) {
  const { spec, ...rest } = over;
  const object = aVolume({ id: anId(name), ...rest, spec: { ...spec, annotations: { name } } });
  return { action: 'create', kind: 'volume', object } as const;
}

function wants(...mounts: readonly Mount[]) {
  return { task: { spec: { container: { mounts } } } };
}

function has(name: string, readOnly = false): { readonly volumes: TaskVolumes } {
  return { volumes: { items: [{ target: '/data', volumeId: anId(name), readOnly }] } };
}

/** The outcome for a task that mounts the volume "data", which another task on n1 may already use. */
interface Case {
  readonly name: string;
  readonly volume?: DeepPartial<Volume>;
  /** How the task on n1 mounts the volume. Absent if there is no such task. */
  readonly held?: 'to read' | 'to write';
  readonly readOnly?: boolean;
  readonly want: string;
}

describe('a task with a cluster volume', () => {
  it.each<Case>([
    { name: 'goes where the plugin is', want: 'new → n1' },
    { name: 'waits while another task uses an unshared volume', held: 'to read', want: 'in use by another task (1)' },
    {
      name: 'joins the other users of a single-node volume on their node',
      volume: { spec: { sharing: 'all' } },
      held: 'to write',
      want: 'new → n1',
    },
    {
      name: 'does not write beside the one writer',
      volume: { spec: { sharing: 'onewriter' } },
      held: 'to write',
      want: 'mounted read-write by another task (1)',
    },
    {
      name: 'reads beside the one writer',
      volume: { spec: { sharing: 'onewriter' } },
      held: 'to write',
      readOnly: true,
      want: 'new → n1',
    },
    {
      name: 'cannot mount a read-only volume for writing',
      volume: { spec: { sharing: 'readonly' } },
      want: 'only be mounted with "readonly" (1)',
    },
    {
      name: 'waits until the volume is created',
      volume: { pluginVolume: undefined, problem: 'no room' },
      want: 'has not been created yet: no room (1)',
    },
    { name: 'does not get a paused one', volume: { spec: { availability: 'pause' } }, want: 'is paused (1)' },
    { name: 'does not get one that is being removed', volume: { removing: true }, want: 'is being removed (1)' },
    {
      name: 'needs a node that reaches it',
      volume: { pluginVolume: { accessibleTopologies: [{ segments: { zone: 'a' } }] } },
      want: 'is not accessible from the node (1)',
    },
  ])('$name', ({ volume: over, held, readOnly = false, want }) => {
    const situation = new Scenario().node('n1', PLUGIN).create(volume('data', over));
    if (held !== undefined) situation.task('old', { on: 'n1', task: has('data', held === 'to read') });
    situation.task('new', wants(mount('data', readOnly)));
    const [outcome = ''] = situation.run();
    const { explanation } = situation.store.get('task', anId('new'))?.status ?? {};
    expect(explanation === undefined ? outcome : explanation.reasons[0]?.text).toContain(want);
  });

  it('gets an explanation that covers every node', () => {
    const situation = new Scenario()
      .node('n1', PLUGIN)
      .node('n2')
      .node('n3', PLUGIN)
      .create(volume('data', { spec: { sharing: 'all' } }));
    situation.task('old', { on: 'n1', maxReplicasPerNode: 1, task: has('data') });
    situation.task('old-2', { ...wants(mount('data')), maxReplicasPerNode: 1 });
    expect(situation.run()).toEqual([
      'old02: no suitable node (cluster volume unavailable on 2 nodes; max replicas per node limit exceeded on 1 node)',
    ]);
  });

  it("avoids a node that has reached its plugin's volume limit", () => {
    const items = [{ name: 'csi.test', pluginNodeId: 'p', isController: true, volumesMax: 2 }];
    const situation = new Scenario().node('n1', { description: { volumePlugins: { items } } });
    for (const name of ['a', 'b', 'c']) situation.create(volume(name, { spec: { sharing: 'all' } }));
    situation.create(volume('other', { spec: { driver: 'csi.other' } }));
    situation.task('old-1', { on: 'n1', task: has('a') }).task('old-2', { on: 'n1', task: has('other') });
    situation.task('one', wants(mount('a'), mount('b', false, '/two'))).task('two', wants(mount('c')));
    expect(situation.run()).toContain('one → n1');
    const [reason] = situation.store.get('task', anId('two'))?.status.explanation?.reasons ?? [];
    expect(reason?.text).toBe('the node has reached its limit of 2 volumes of csi.test (1)');
  });

  it("goes to a node in one of the volume's zones", () => {
    const inZone = {
      pluginVolume: { accessibleTopologies: [{ segments: { zone: 'b' } }, { segments: { zone: 'a' } }] },
    };
    const situation = new Scenario().node('n1', PLUGIN).node('n2', IN_ZONE_A).create(volume('data', inZone));
    expect(situation.task('new', wants(mount('data'))).run()).toEqual(['new → n2']);
  });

  it('gets an explanation when the volume does not exist', () => {
    const situation = new Scenario().node('n1', PLUGIN).task('new', wants(mount('nothing')));
    situation.run();
    const [reason] = situation.store.get('task', anId('new'))?.status.explanation?.reasons ?? [];
    expect(reason).toMatchObject({ code: 'cluster-volume', text: 'volume "nothing" does not exist (1)' });
  });

  it('gets its own volume from a group, until the group runs out', () => {
    const situation = new Scenario().node('n1', PLUGIN).node('n2', PLUGIN);
    for (const name of ['a', 'b', 'c']) situation.create(volume(name, { spec: { group: 'fast' } }));
    for (const slot of [1, 2, 3, 4])
      situation.task(`db-${slot}`, {
        ...wants(mount('group:fast')),
        task: { slot, ...wants(mount('group:fast')).task },
      });
    situation.run();
    const given = situation.store
      .list('task')
      .map(({ volumes }) => volumes?.items.map(({ volumeId }) => short(volumeId)));
    expect(given).toEqual([['a'], ['b'], ['c'], undefined]);
  });

  it('gets a named volume even if another of its mounts could take it from the group', () => {
    const situation = new Scenario().node('n1', PLUGIN);
    for (const name of ['a', 'b']) situation.create(volume(name, { spec: { group: 'fast' } }));
    situation.task('new', wants(mount('group:fast', false, '/one'), mount('a', false, '/two'))).run();
    expect(situation.store.get('task', anId('new'))?.volumes?.items).toEqual([
      { target: '/one', volumeId: anId('b'), readOnly: false },
      { target: '/two', volumeId: anId('a'), readOnly: false },
    ]);
  });
});
