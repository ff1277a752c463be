// Usage as the archive keeps it. The order of the columns is a stored format.
import type { MachineUsage, UsageRow } from '@skep/contracts';
import type { Values } from '../series/series-frames.ts';

const COLUMNS = ['taskCount', 'nanoCpus', 'memoryBytes', 'receivedBytesPerSecond', 'sentBytesPerSecond'] as const;
const MACHINE_COLUMNS = [
  'nanoCpus',
  'totalNanoCpus',
  'memoryBytes',
  'totalMemoryBytes',
  'diskBytes',
  'totalDiskBytes',
] as const;

export function toUsageValues({ machine, ...row }: UsageRow): Values {
  const ofMachine = machine === undefined ? [] : MACHINE_COLUMNS.map((name) => machine[name]);
  // A disk of size 0 is unknown, and must stay out of averages.
  const known = machine?.totalDiskBytes === 0 ? ofMachine.slice(0, MACHINE_COLUMNS.indexOf('diskBytes')) : ofMachine;
  return [...COLUMNS.map((name) => row[name] ?? null), ...known];
}

export function fromUsageValues(grouping: 'service' | 'node', id: string, values: Values): UsageRow {
  const [serviceId, nodeId] = grouping === 'service' ? [id, ''] : ['', id];
  const row = { id, name: '', serviceId, nodeId, taskCount: 0, ...toFigures(COLUMNS, values) };
  const machine = { diskBytes: 0, totalDiskBytes: 0, ...toFigures(MACHINE_COLUMNS, values.slice(COLUMNS.length)) };
  return machine.nanoCpus === undefined ? row : { ...row, machine: machine as MachineUsage };
}

function toFigures<Name extends string>(columns: readonly Name[], values: Values): Partial<Record<Name, number>> {
  const figures: Partial<Record<Name, number>> = {};
  for (const [column, name] of columns.entries()) {
    const value = values[column];
    if (typeof value === 'number') figures[name] = Math.min(value, Number.MAX_SAFE_INTEGER);
  }
  return figures;
}
