import type { MachineUsage, UsageRow } from '@skep/contracts';
import { FIGURES } from './usage-rows.ts';

/** An hour at 15-second steps. */
export const HISTORY_FRAMES_MAX = 240;
const HISTORY_AGE_MAX_MS = 3_600_000;
const COLUMNS = ['taskCount', ...FIGURES] as const;
const MACHINE_COLUMNS = [
  'nanoCpus',
  'totalNanoCpus',
  'memoryBytes',
  'totalMemoryBytes',
  'diskBytes',
  'totalDiskBytes',
] as const;

interface PackedFrame {
  readonly atMs: number;
  readonly ids: readonly string[];
  /** Kept with the rows, because a removed service is no longer in the store. */
  readonly stacks: readonly (string | undefined)[];
  /** COLUMNS for each ID, to seven digits. NaN is unknown. */
  readonly values: Float32Array;
  /** Likewise MACHINE_COLUMNS. Empty for services. */
  readonly machines: Float32Array;
}

/** The past frames of one grouping: 20 bytes a service, 44 a node. Frames share their lists of IDs if they can. */
export class UsageHistory {
  private readonly grouping: 'service' | 'node';
  private frames: readonly PackedFrame[] = [];

  constructor(grouping: 'service' | 'node') {
    this.grouping = grouping;
  }

  record(atMs: number, rows: readonly UsageRow[], stackOf: (id: string) => string | undefined): void {
    const last = this.frames.at(-1);
    const values = pack(COLUMNS, rows);
    const machines = pack(MACHINE_COLUMNS, this.grouping === 'node' ? rows.map(({ machine }) => machine) : []);
    const ids = rows.map(({ id }) => id);
    const frame = { atMs, ids: reuse(last?.ids, ids), stacks: reuse(last?.stacks, ids.map(stackOf)), values, machines };
    this.frames = [...this.frames.slice(1 - HISTORY_FRAMES_MAX), frame];
  }

  /** The frames of the last hour, oldest first, with the rows that `includes` accepts. Unpacks one at a time. */
  *replay(
    nowMs: number,
    includes: (id: string, stack: string | undefined) => boolean,
  ): Generator<{ readonly atMs: number; readonly rows: readonly UsageRow[] }> {
    for (const frame of this.frames) {
      const { atMs, ids, stacks } = frame;
      if (atMs < nowMs - HISTORY_AGE_MAX_MS) continue;
      yield { atMs, rows: ids.flatMap((id, at) => (includes(id, stacks[at]) ? this.rowOf(id, frame, at) : [])) };
    }
  }

  private rowOf(id: string, { values, machines }: PackedFrame, at: number): UsageRow {
    const [serviceId, nodeId] = this.grouping === 'service' ? [id, ''] : ['', id];
    const row = { id, name: '', serviceId, nodeId, taskCount: 0, ...unpack(COLUMNS, values, at) };
    const machine = unpack(MACHINE_COLUMNS, machines, at);
    return machine.nanoCpus === undefined ? row : { ...row, machine: machine as MachineUsage };
  }
}

type Figures<Name extends string> = Partial<Record<Name, number>>;

function pack<Name extends string>(
  columns: readonly Name[],
  rows: readonly (Figures<NoInfer<Name>> | undefined)[],
): Float32Array {
  const values = new Float32Array(rows.length * columns.length);
  for (const [at, row] of rows.entries()) {
    for (const [column, name] of columns.entries()) values[at * columns.length + column] = row?.[name] ?? Number.NaN;
  }
  return values;
}

function unpack<Name extends string>(columns: readonly Name[], values: Float32Array, at: number): Figures<Name> {
  const figures: Figures<Name> = {};
  for (const [column, name] of columns.entries()) {
    const value = values[at * columns.length + column] ?? Number.NaN;
    if (!Number.isNaN(value)) figures[name] = Math.min(value, Number.MAX_SAFE_INTEGER);
  }
  return figures;
}

function reuse<T>(old: readonly T[] | undefined, fresh: readonly T[]): readonly T[] {
  return old?.length === fresh.length && old.every((item, at) => item === fresh[at]) ? old : fresh;
}
