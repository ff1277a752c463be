import type { ProcessIdentity } from './process-table.ts';

/** Where labs keep their state, sockets and logs; small files. */
export const LAB_RUN_ROOT = '/run/skep-lab';

/** Where labs keep images and container layers; may grow, so not on a memory file system. */
const LAB_DATA_ROOT = '/var/lib/skep-lab';

/** Most processes a state file lists; more than that is a leak in the caller, and the namespaces find them anyway. */
export const RECORDED_PROCESSES_MAX = 512;

export interface RecordedProcess extends ProcessIdentity {
  readonly host: string;
  readonly what: string;
}

/**
 * What a lab has made, written before it is made (processes: right after), so that any later process can remove it.
 * Directories and cgroups are not listed: they follow from the name. Mounts are read from the kernel.
 */
export interface LabState {
  readonly version: 1;
  /** Tells this lab from an earlier or later one of the same name. */
  readonly id: string;
  readonly name: string;
  readonly bootId: string;
  readonly owner: ProcessIdentity;
  /** The third byte of the lab's network, 10.201.SUBNET.0/24; undefined until one is claimed. */
  readonly subnet?: number;
  readonly namespaces: readonly string[];
  readonly processes: readonly RecordedProcess[];
}

/** Paths and names that follow from a lab's name. */
export interface LabPaths {
  readonly run: string;
  readonly state: string;
  readonly data: string;
  readonly logs: string;
  readonly cgroup: string;
  /** Every namespace of the lab starts with this. Names have no dots, so no lab's prefix starts another's. */
  readonly namespacePrefix: string;
}

export function labPaths(name: string): LabPaths {
  const run = `${LAB_RUN_ROOT}/${name}`;
  return {
    run,
    state: `${run}/state.json`,
    data: `${LAB_DATA_ROOT}/${name}`,
    logs: `${run}/logs`,
    cgroup: `skep-lab/${name}`,
    namespacePrefix: `skep.${name}.`,
  };
}

/**
 * Why a lab or host cannot have this name, or undefined if it can. Names become parts of paths (a unix socket's path
 * has at most 107 bytes), namespace names and interface names (at most 15 bytes with the lab's prefix).
 */
export function nameProblem(kind: 'lab' | 'host', name: string): string | undefined {
  const lengthMax = kind === 'lab' ? 24 : 12;
  if (/^[a-z0-9][a-z0-9-]*$/.test(name) && name.length <= lengthMax) return undefined;
  return (
    `Cannot name a ${kind} "${name}": want 1 to ${lengthMax} characters of a-z, ` +
    '0-9 and "-", not starting with "-".'
  );
}

export function formatLabState(state: LabState): string {
  return `${JSON.stringify(state, undefined, 2)}\n`;
}

/** Reads a state file. Undefined for anything that is not a whole state: the lab is then known by its name only. */
export function parseLabState(text: string): LabState | undefined {
  let raw: unknown;
  try {
    raw = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (!isRecord(raw) || raw['version'] !== 1) return undefined;
  const { id, name, bootId, owner, subnet, namespaces, processes } = raw;
  if (typeof id !== 'string' || typeof name !== 'string' || typeof bootId !== 'string') return undefined;
  if (!isIdentity(owner) || !Array.isArray(namespaces) || !Array.isArray(processes)) return undefined;
  if (subnet !== undefined && !isSubnet(subnet)) return undefined;
  if (nameProblem('lab', name) !== undefined) return undefined;
  const prefix = labPaths(name).namespacePrefix;
  // A state file directs deletions: what does not carry the lab's own name is not taken from it.
  if (!namespaces.every((namespace) => typeof namespace === 'string' && namespace.startsWith(prefix))) return undefined;
  if (!processes.every(isRecordedProcess)) return undefined;
  return { version: 1, id, name, bootId, owner, ...(subnet === undefined ? {} : { subnet }), namespaces, processes };
}

/**
 * Whether the lab's owner is gone, so that anybody may remove the lab: another boot, or no such process. An unreadable
 * state is stale too, since a living owner replaces its file whole.
 */
export function isStale(
  state: LabState | undefined,
  now: { readonly bootId: string; readonly isAlive: (owner: ProcessIdentity) => boolean },
): boolean {
  if (state === undefined) return true;
  return state.bootId !== now.bootId || !now.isAlive(state.owner);
}

/** The first subnet number in 1..254 that is not taken, or undefined when all are. */
export function firstFreeSubnet(taken: Iterable<number>): number | undefined {
  const used = new Set(taken);
  for (let subnet = 1; subnet <= 254; subnet += 1) if (!used.has(subnet)) return subnet;
  return undefined;
}

function isSubnet(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= 254;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isIdentity(value: unknown): value is ProcessIdentity {
  if (!isRecord(value)) return false;
  const { pid, startTicks } = value;
  return Number.isSafeInteger(pid) && (pid as number) > 0 && Number.isSafeInteger(startTicks);
}

function isRecordedProcess(value: unknown): value is RecordedProcess {
  if (!isRecord(value)) return false;
  // Process 1 may own a lab (a container's only process), but a lab never starts it, so it must never be killed.
  return isIdentity(value) && value.pid > 1 && typeof value['host'] === 'string' && typeof value['what'] === 'string';
}
