import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ContainerMeter } from './container-meter.ts';

const { signal } = new AbortController();
const FROM_ENGINE = { cpuNanos: 1, memoryBytes: 1 };
const USAGE = { cpuNanos: 5_000, memoryBytes: 700 };
const TRAFFIC = { receivedBytes: 30, sentBytes: 70 };
const NET_DEV = `Inter-|   Receive                                                |  Transmit
 face |bytes packets errs drop fifo frame compressed multicast|bytes packets errs drop fifo colls carrier compressed
 lo: 999 1 0 0 0 0 0 0 999 1 0 0 0 0 0 0
 eth0: 10 1 0 0 0 0 0 0 30 1 0 0 0 0 0 0
 eth1: 20 1 0 0 0 0 0 0 40 1 0 0 0 0 0 0
`;
const V1 = {
  'proc/7/cgroup': '4:memory:/docker/abc\n2:cpu,cpuacct:/docker/abc\n0::/\n',
  'sys/fs/cgroup/cpuacct/docker/abc/cpuacct.usage': '5000\n',
  'sys/fs/cgroup/memory/docker/abc/memory.usage_in_bytes': '1000\n',
  'sys/fs/cgroup/memory/docker/abc/memory.stat': 'inactive_file 1\ntotal_inactive_file 300\n',
};
const V2 = {
  'proc/7/cgroup': '0::/system.slice/docker-abc.scope/init.scope\n',
  'sys/fs/cgroup/system.slice/docker-abc.scope/cpu.stat': 'usage_usec 5\nuser_usec 4\n',
  'sys/fs/cgroup/system.slice/docker-abc.scope/memory.current': '1000\n',
  'sys/fs/cgroup/system.slice/docker-abc.scope/memory.stat': 'anon 600\ninactive_file 300\n',
};

function aMeter(files: Record<string, string>, NetworkMode = 'bridge') {
  const root = mkdtempSync(path.join(tmpdir(), 'skep-meter-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries({ ...files, 'proc/7/net/dev': NET_DEV })) {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    writeFileSync(path.join(root, name), text);
  }
  const calls: string[] = [];
  const State = { Pid: 7 };
  const meter = new ContainerMeter({
    root,
    inspect: async () => {
      calls.push('inspect');
      return { Id: 'abc', State, HostConfig: { NetworkMode } };
    },
    askEngine: async () => {
      calls.push('stats');
      return FROM_ENGINE;
    },
  });
  return { root, calls, State, measure: () => meter.measure('abc', signal) };
}

describe('measuring a container', () => {
  it.each([
    ['v1', V1],
    ['v2', V2],
  ])('reads cgroup %s files after one inspection', async (_, files) => {
    const { calls, measure } = aMeter(files);
    await measure();
    expect([await measure(), calls]).toEqual([{ ...USAGE, traffic: TRAFFIC }, ['inspect']]);
  });

  it.each(['host', 'container:other'])('knows no traffic in the network mode %s', async (mode) => {
    expect(await aMeter(V2, mode).measure()).toEqual(USAGE);
  });

  it.each([
    ['the process is hidden', {}],
    ['the PID is of another process', { ...V2, 'proc/7/cgroup': '0::/system.slice\n' }],
    ['the cgroup is outside the namespace', { ...V2, 'proc/7/cgroup': '0::/../docker-abc.scope\n' }],
    ['cgroups are not mounted', { 'proc/7/cgroup': V2['proc/7/cgroup'] }],
  ])('asks the engine when %s', async (_, files) => {
    const { calls, measure } = aMeter(files);
    await measure();
    expect([await measure(), calls]).toEqual([FROM_ENGINE, ['inspect', 'stats', 'stats']]);
  });

  it('gives nothing once it has ended', async () => {
    const { root, State, measure } = aMeter(V2);
    await measure();
    rmSync(path.join(root, 'proc/7'), { recursive: true });
    State.Pid = 0;
    expect(await measure()).toBeUndefined();
  });
});
