import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { ContainerUsage } from '@skep/ports';
import { toUsage } from './container-usage.ts';
import type { ContainerJson, StatsJson } from '../api/engine-json.ts';

/** The kernel's files about one running container. */
export interface UsageFiles {
  readonly version: 1 | 2;
  readonly cpuDirectory: string;
  readonly memoryDirectory: string;
  /** Absent if the container shares a network namespace, whose traffic is not its own. */
  readonly trafficFile?: string;
}

const NANOS_PER_MICROSECOND = 1_000;
/** In a line of /proc/PID/net/dev, after the interface's name. */
const SENT_BYTES_COLUMN = 8;

/**
 * Finds a container's files below `root`. Undefined if this process cannot see them, for example from another PID or
 * cgroup namespace: a cgroup is trusted only if its path has the container's ID.
 */
export async function findUsageFiles(container: ContainerJson, root = '/'): Promise<UsageFiles | undefined> {
  const { Id: id = '', State: state, HostConfig: host } = container;
  const processDirectory = path.join(root, 'proc', String(state?.Pid ?? 0));
  const memberships = await readFile(path.join(processDirectory, 'cgroup'), 'utf8').catch(() => '');
  const directoryOf = (controller: string): string | undefined => {
    const lines = memberships.split('\n').map((line) => /^\d+:([^:]*):(.*)$/.exec(line) ?? []);
    const segments = lines.find(([, names]) => names?.split(',').includes(controller))?.[2]?.split('/') ?? [];
    // An init system in the container moves itself to a child cgroup.
    const own = segments.slice(0, segments.findIndex((segment) => segment.includes(id)) + 1);
    return own.length === 0 || own.includes('..') ? undefined : path.join(root, 'sys/fs/cgroup', controller, ...own);
  };
  const version = directoryOf('memory') === undefined ? 2 : 1;
  const [cpuDirectory, memoryDirectory] = (version === 1 ? ['cpuacct', 'memory'] : ['', '']).map(directoryOf);
  if (id === '' || cpuDirectory === undefined || memoryDirectory === undefined) return undefined;
  const sharesNetwork = /^(host$|container:)/.test(host?.NetworkMode ?? '');
  const traffic = sharesNetwork ? {} : { trafficFile: path.join(processDirectory, 'net/dev') };
  return { version, cpuDirectory, memoryDirectory, ...traffic };
}

/** Undefined if a file cannot be read, as when the container has ended. */
export async function readUsageFiles(files: UsageFiles): Promise<ContainerUsage | undefined> {
  const isV1 = files.version === 1;
  const texts = await Promise.all([
    readFile(path.join(files.cpuDirectory, isV1 ? 'cpuacct.usage' : 'cpu.stat'), 'utf8'),
    readFile(path.join(files.memoryDirectory, isV1 ? 'memory.usage_in_bytes' : 'memory.current'), 'utf8'),
    readFile(path.join(files.memoryDirectory, 'memory.stat'), 'utf8'),
    files.trafficFile === undefined ? undefined : readFile(files.trafficFile, 'utf8'),
  ]).catch(() => undefined);
  if (texts === undefined) return undefined;
  const [cpu, memory, memoryStat, traffic] = texts;
  const cpuNanos = isV1 ? Number(cpu) : statOf(cpu, 'usage_usec') * NANOS_PER_MICROSECOND;
  const inactiveBytes = statOf(memoryStat, isV1 ? 'total_inactive_file' : 'inactive_file');
  return toUsage({
    cpu_stats: { cpu_usage: { total_usage: cpuNanos || 0 } },
    memory_stats: { usage: Number(memory) || 0, stats: { inactive_file: inactiveBytes } },
    ...(traffic === undefined ? {} : { networks: toNetworks(traffic) }),
  });
}

function statOf(text: string, key: string): number {
  return Number(new RegExp(`^${key} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);
}

function toNetworks(text: string): NonNullable<StatsJson['networks']> {
  const interfaces = [...text.matchAll(/^ *(\S+): *(\d[\d ]*)$/gm)].filter(([, name]) => name !== 'lo');
  return Object.fromEntries(
    interfaces.map(([, name = '', counters = '']) => {
      const columns = counters.split(/ +/).map(Number);
      return [name, { rx_bytes: columns[0] ?? 0, tx_bytes: columns[SENT_BYTES_COLUMN] ?? 0 }];
    }),
  );
}
