import { Counter, Gauge, type Registry } from '@skep/adapter-prometheus';
import { positionOfTask, STACK_LABEL } from '@skep/objects';
import type { MeasuredTask } from '../usage/usage-meter.ts';

const NANOS_PER_SECOND = 1_000_000_000;
const LABEL_NAMES = ['service', 'stack', 'slot'] as const;

interface Series {
  readonly name: string;
  readonly help: string;
  /** Undefined leaves the task out. */
  readonly amountOf: (measured: MeasuredTask) => number | undefined;
}

const SERIES: readonly Series[] = [
  {
    name: 'skep_task_cpu_seconds_total',
    help: 'CPU time that a running task has used.',
    amountOf: ({ usage }) => usage.cpuNanos / NANOS_PER_SECOND,
  },
  {
    name: 'skep_task_memory_bytes',
    help: 'Memory that a running task uses, without the inactive file cache.',
    amountOf: ({ usage }) => usage.memoryBytes,
  },
  {
    name: 'skep_task_memory_limit_bytes',
    help: 'Memory limit of a running task that has one.',
    amountOf: ({ task }) => task.spec.resources?.limits?.memoryBytes || undefined,
  },
  {
    name: 'skep_task_network_received_bytes_total',
    help: "Bytes that a running task has received. Absent on the host's network.",
    amountOf: ({ usage }) => usage.traffic?.receivedBytes,
  },
  {
    name: 'skep_task_network_sent_bytes_total',
    help: "Bytes that a running task has sent. Absent on the host's network.",
    amountOf: ({ usage }) => usage.traffic?.sentBytes,
  },
];

/**
 * Registers the usage of running tasks, measured at each scrape. A series stands for a slot and not for a task, so a
 * crash loop adds no series; to Prometheus a new task is a counter reset.
 */
export function registerTaskSeries(registry: Registry, measure: () => Promise<readonly MeasuredTask[]>): void {
  for (const { name, help, amountOf } of SERIES) {
    const options = {
      name,
      help,
      labelNames: LABEL_NAMES,
      registers: [registry],
      collect: async (): Promise<void> => {
        const tasks = oldestPerSlot(await measure());
        metric.reset();
        for (const measured of tasks) {
          const { serviceName: service, slot, spec } = measured.task;
          const amount = amountOf(measured);
          if (amount !== undefined)
            metric.inc({ service, stack: spec.container.labels[STACK_LABEL] ?? '', slot }, amount);
        }
      },
    };
    const metric: Counter | Gauge = name.endsWith('_total') ? new Counter(options) : new Gauge(options);
  }
}

/**
 * Picks the older task where a slot has two, as in a start-first update. If the series switched to the new one and that
 * failed, its counters would jump.
 */
function oldestPerSlot(tasks: readonly MeasuredTask[]): readonly MeasuredTask[] {
  const newestFirst = tasks.toSorted((a, b) => positionOfTask(b.task) - positionOfTask(a.task));
  return [...new Map(newestFirst.map((one) => [`${one.task.serviceName}.${one.task.slot}`, one])).values()];
}
