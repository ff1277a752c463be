import { aTask, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import type { VolumeLocation } from '../volumes/cluster-volumes/volume-mounts.ts';
import { toContainerCreation } from './container-creation.ts';

const surroundings = {
  networking: { networks: [], resolvConf: '' },
  files: [],
  volumeLocations: new Map<string, VolumeLocation>(),
  hostPorts: [],
  identity: { nodeId: anId('node'), clusterId: anId('cluster') },
  node: {
    hostname: 'alpha',
    platform: { os: 'linux', architecture: 'arm64' },
    resources: { nanoCpus: 2e9, memoryBytes: 2 ** 30, pids: 0 },
  },
  defaultLogDriver: { name: 'journald', options: {} },
};
const templates = {
  hostname: '{{.Service.Name}}-{{.Task.Slot}}',
  env: ['NODE={{.Node.Hostname}}/{{.Node.Platform.Architecture}}', 'PLAIN=1'],
  mounts: [
    {
      type: 'volume',
      source: 'data-{{.Task.Slot}}',
      target: '/{{.Node.ID}}',
      readOnly: false,
      tmpfsSizeBytes: 0,
      volume: {
        noCopy: false,
        labels: { of: '{{.Service.Name}}' },
        driver: '',
        driverOptions: { o: 'name={{.Task.Name}}' },
        subpath: '',
      },
    },
  ],
} as const;

describe('toContainerCreation', () => {
  it('fills in placeholders in the host name, variables and mounts', () => {
    const task = aTask({ slot: 3, nodeId: anId('node'), spec: { container: templates } });
    const { name, spec } = toContainerCreation(task, surroundings);
    expect(spec).toMatchObject({
      hostname: 'web-3',
      env: ['NODE=alpha/arm64', 'PLAIN=1'],
      mounts: [
        {
          source: 'data-3',
          target: `/${anId('node')}`,
          volume: { labels: { of: 'web' }, driverOptions: { o: `name=${name}` } },
        },
      ],
    });
  });

  it('has the engine mount a cluster volume as the directory where it is, or give the container its device', () => {
    const mount = {
      type: 'cluster',
      source: 'data',
      target: '/{{.Task.Slot}}',
      readOnly: true,
      tmpfsSizeBytes: 0,
    } as const;
    const disk = { ...mount, target: '/dev/disk{{.Task.Slot}}' };
    const task = aTask({ slot: 3, spec: { container: { mounts: [disk, mount] } } });
    const volumeLocations = new Map([
      [mount.target, { path: '/volumes/v1/mount', isDevice: false }],
      [disk.target, { path: '/volumes/v2/mount', isDevice: true }],
    ]);
    const { mounts, devices } = toContainerCreation(task, { ...surroundings, volumeLocations: volumeLocations }).spec;
    expect(mounts).toEqual([{ ...mount, type: 'bind', source: '/volumes/v1/mount', target: '/3' }]);
    expect(devices?.mappings).toEqual([{ source: '/volumes/v2/mount', target: '/dev/disk3', permissions: 'r' }]);
  });

  it.each([
    [1.5e9, 1.5e9],
    [8e9, 0],
  ])('limits CPU as far as the node has it: %d of 2e9 becomes %d', (nanoCpus, want) => {
    const resources = { limits: { nanoCpus, memoryBytes: 2 ** 23, pids: 0 } };
    const creation = toContainerCreation(aTask({ spec: { resources } }), surroundings);
    expect(creation.resources?.limits).toEqual({ nanoCpus: want, memoryBytes: 2 ** 23, pids: 0 });
  });

  it("tells a task of its service's labels", () => {
    const container = { env: ['TIER={{index .Service.Labels "tier"}}'] };
    const task = aTask({ spec: { container }, serviceLabels: { items: { tier: 'front' } } });
    expect(toContainerCreation(task, surroundings).spec.env).toEqual(['TIER=front']);
  });

  it("has the node's id for the slot of a global service's task", () => {
    const task = aTask({ slot: 0, nodeId: anId('node'), spec: { container: templates } });
    expect(toContainerCreation(task, surroundings).spec.hostname).toBe(`web-${anId('node')}`);
  });

  it.each([
    ["the cluster's log driver where the task names none", undefined, 'journald'],
    ["the task's own log driver before the cluster's", { name: 'local', options: {} }, 'local'],
  ])('takes %s', (_situation, logDriver, want) => {
    const task = aTask({ spec: logDriver === undefined ? {} : { logDriver } });
    expect(toContainerCreation(task, surroundings).logDriver?.name).toBe(want);
  });
});
