/** A program on a cgroup. */
export interface AttachedProgram {
  /** Directory of the cgroup. */
  readonly controlGroup: string;
  readonly id: number;
  readonly name: string;
}

/** Where a container's own cgroup is, or one sentence on why it has none. */
export type FoundControlGroup =
  | { readonly kind: 'found'; readonly path: string }
  | { readonly kind: 'none'; readonly problem: string };

/** Reads the JSON of `bpftool cgroup tree`. */
export function parseAttached(answer: unknown): AttachedProgram[] {
  type Group = {
    readonly cgroup: string;
    readonly programs: readonly { readonly id: number; readonly name: string }[];
  };
  return ((answer ?? []) as readonly Group[]).flatMap(({ cgroup, programs }) =>
    programs.map(({ id, name }) => ({ controlGroup: cgroup, id, name })),
  );
}

/** Reads the JSON of `bpftool map dump`: bytes are "0x0a" there, and "0a" in commands. */
export function parseEntries(answer: unknown): Map<string, string> {
  type Entry = { readonly key: readonly string[]; readonly value: readonly string[] };
  const bytes = (list: readonly string[]): string => list.map((byte) => byte.slice(2)).join(' ');
  return new Map(((answer ?? []) as readonly Entry[]).map(({ key, value }) => [bytes(key), bytes(value)]));
}

/** From `/proc/self/mountinfo` and the container's `/proc/PID/cgroup`. */
export function findControlGroup(mounts: string, groups: string, containerId: string): FoundControlGroup {
  const mount = mounts.split('\n').find((line) => line.includes(' - cgroup2 '));
  const [, , , , mountPoint] = mount?.split(' ') ?? [];
  if (mountPoint === undefined) return { kind: 'none', problem: 'No cgroup v2 hierarchy is mounted here.' };
  const path = /^0::(.*)$/m.exec(groups)?.[1] ?? '/';
  // An engine that uses only cgroup v1 leaves containers in its own v2 cgroup, which may be the whole machine's.
  if (!path.includes(containerId) || path.includes('..')) {
    return { kind: 'none', problem: `Containers have no cgroup of their own below ${mountPoint}.` };
  }
  return { kind: 'found', path: `${mountPoint}${path}` };
}
