import type { Mount, Node, PortConfig, Resources, Task, TaskSpec, Volume } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import { anId, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, summarise } from '../../testing/plan-summary.ts';

const PLUGINS = { items: [{ name: 'csi.test', pluginNodeId: 'p', isController: true }] };
const STOPS_FIRST = ['old: shutdown', 'slot 1: create ready'];
const OVERLAPS = ['slot 1: create running'];

function aNodeWith(memoryBytes = 0): DeepPartial<Node> {
  const resources: Resources = { nanoCpus: 0, memoryBytes, pids: 0 };
  return { description: { volumePlugins: PLUGINS, resources } };
}

function mountOf(source: string, readOnly = false): Mount {
  return { type: 'cluster', source, target: '/data', readOnly, tmpfsSizeBytes: 0 };
}

/** A running task with a volume. */
function holding(volume: string, on: string, more: GivenTask = {}): GivenTask {
  return { slot: 1, on, volumes: { items: [{ target: '/data', volumeId: anId(volume), readOnly: false }] }, ...more };
}

interface Case {
  readonly name: string;
  /** The spec of the volume "data", which the old task on n1 uses. */
  readonly data?: DeepPartial<Volume['spec']>;
  readonly volumes?: Given['volumes'];
  readonly mount?: Mount;
  readonly task?: DeepPartial<TaskSpec>;
  readonly ports?: readonly PortConfig[];
  readonly nodes?: Given['nodes'];
  readonly others?: Readonly<Record<string, GivenTask>>;
  readonly want: readonly string[];
}

const RESERVES: DeepPartial<Task['spec']> = { resources: { reservations: { nanoCpus: 0, memoryBytes: 6, pids: 0 } } };
const ONE_EACH = { placement: { ...emptyPlacement(), maxReplicasPerNode: 1 } };

describe('an update in the order start-first', () => {
  it.each<Case>([
    { name: 'stops the old task first when one task alone may have the volume', want: STOPS_FIRST },
    { name: 'overlaps when the volume can be shared', data: { scope: 'multi', sharing: 'all' }, want: OVERLAPS },
    { name: 'stops the only writer first', data: { scope: 'multi', sharing: 'onewriter' }, want: STOPS_FIRST },
    {
      name: 'overlaps when the new task only reads beside the writer',
      data: { scope: 'multi', sharing: 'onewriter' },
      mount: mountOf('data', true),
      want: OVERLAPS,
    },
    { name: 'overlaps on the one node of the volume', data: { sharing: 'all' }, want: OVERLAPS },
    {
      name: 'stops the old task first when that node has no room for two',
      data: { sharing: 'all' },
      task: RESERVES,
      nodes: { n1: aNodeWith(10), n2: aNodeWith(10) },
      want: STOPS_FIRST,
    },
    {
      name: 'stops the old task first when that node may have no second replica',
      data: { sharing: 'all' },
      task: ONE_EACH,
      want: STOPS_FIRST,
    },
    {
      name: 'stops the old task first when its group has no other volume',
      data: { group: 'fast' },
      mount: mountOf('group:fast'),
      want: STOPS_FIRST,
    },
    {
      name: 'overlaps when its group has another volume',
      data: { group: 'fast' },
      volumes: { more: { spec: { group: 'fast' } } },
      mount: mountOf('group:fast'),
      want: OVERLAPS,
    },
    {
      name: 'stops the old task first when another service has the other volume of the group',
      data: { group: 'fast' },
      volumes: { more: { spec: { group: 'fast' } } },
      mount: mountOf('group:fast'),
      others: { other: holding('more', 'n2', { serviceId: anId('other') }) },
      want: STOPS_FIRST,
    },
    {
      name: 'lets the old task run when its end would not give the new one the volume',
      data: { availability: 'pause' },
      want: OVERLAPS,
    },
    {
      name: 'stops the old task first when tasks bind host ports',
      data: { scope: 'multi', sharing: 'all' },
      ports: [{ name: '', targetPort: 80, publishedPort: 8080, publishMode: 'host' }],
      want: STOPS_FIRST,
    },
  ])('$name', ({ data = {}, volumes = {}, mount = mountOf('data'), task = {}, ports = [], others = {}, ...rest }) => {
    const container = { image: 'app:2', mounts: [mount] };
    const given: Given = {
      service: {
        specVersion: 2,
        spec: {
          mode: { kind: 'replicated', replicas: 1 },
          task: { ...task, container },
          endpoint: { ports },
          update: { order: 'start-first' },
        },
        updateStatus: { state: 'updating', startedAtMs: NOW - 1_000, message: 'update in progress' },
      },
      nodes: rest.nodes ?? { n1: aNodeWith(), n2: aNodeWith() },
      volumes: { data: { spec: data }, ...volumes },
      tasks: {
        old: holding('data', 'n1', { specVersion: 1, spec: { ...task, container: { ...container, image: 'app:1' } } }),
        ...others,
      },
    };
    expect(summarise(planFor(given))).toEqual(rest.want);
  });
});
