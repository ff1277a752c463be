import { describe, expect, it } from 'vitest';
import { findControlGroup, parseAttached, parseEntries } from './parse-bpf.ts';

const V1 = '26 24 0:23 / /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory';
const HYBRID = `${V1}\n36 24 0:33 / /sys/fs/cgroup/unified rw,relatime shared:9 - cgroup2 cgroup2 rw\n`;

describe('the cgroup of a container', () => {
  it.each([
    {
      name: 'is found in a hybrid v1 and v2 hierarchy',
      mounts: HYBRID,
      groups: '4:memory:/docker/c1\n0::/docker/c1\n',
      want: { kind: 'found', path: '/sys/fs/cgroup/unified/docker/c1' },
    },
    {
      name: 'is found under a systemd scope',
      mounts: '30 24 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw',
      groups: '0::/system.slice/docker-c1.scope\n',
      want: { kind: 'found', path: '/sys/fs/cgroup/system.slice/docker-c1.scope' },
    },
    {
      name: 'is not found without cgroup v2',
      mounts: V1,
      groups: '4:memory:/docker/c1\n',
      want: { kind: 'none', problem: 'No cgroup v2 hierarchy is mounted here.' },
    },
    {
      name: 'is never one that it shares with others',
      mounts: HYBRID,
      groups: '4:memory:/docker/c1\n0::/system.slice/docker.service\n',
      want: { kind: 'none', problem: 'Containers have no cgroup of their own below /sys/fs/cgroup/unified.' },
    },
    {
      name: 'is not found from inside another container',
      mounts: HYBRID,
      groups: '0::/../c1\n',
      want: { kind: 'none', problem: 'Containers have no cgroup of their own below /sys/fs/cgroup/unified.' },
    },
  ])('$name', ({ mounts, groups, want }) => {
    expect(findControlGroup(mounts, groups, 'c1')).toEqual(want);
  });
});

it("parses bpftool's output", () => {
  const programs = [{ id: 7, attach_type: 'cgroup_inet4_connect', attach_flags: 'multi', name: 'skep_connect4' }];
  expect(parseAttached([{ cgroup: '/sys/fs/cgroup/a', programs }])).toEqual([
    { controlGroup: '/sys/fs/cgroup/a', id: 7, name: 'skep_connect4' },
  ]);
  expect(parseEntries([{ key: ['0x0a', '0x00'], value: ['0xff'], formatted: {} }])).toEqual(new Map([['0a 00', 'ff']]));
});
