import { Counter, Gauge, Histogram, LATENCY_BUCKETS_SECONDS, type Registry } from '@skep/adapter-prometheus';
import { enums, type NetworkState, type TaskState } from '@skep/contracts';
import type { DiskUsage } from '@skep/ports';
import { nameOfNetwork } from '../../network/model/data-plane-names.ts';
import { DRIFT_KINDS, type DriftKind } from '../../network/model/drift.ts';
import type { ImageObserver } from '../../images/image-collector.ts';
import type { OutputObserver } from '../logs/last-outputs.ts';
import type { UsageMeter } from '../usage/usage-meter.ts';
import { registerTaskSeries } from './task-series.ts';

/** What the engine is asked to do, as a label. */
const CONTAINER_VERBS = [
  'pull',
  'create',
  'start',
  'stop',
  'kill',
  'remove',
  'inspect',
  'measure',
  'connect',
  'disconnect',
  'list',
  'remove-image',
] as const;
export type ContainerVerb = (typeof CONTAINER_VERBS)[number];

/** Series of a worker, under `skep_worker_` and `skep_task_`. Every fixed label value is there from the start, at 0. */
export class WorkerMetrics implements OutputObserver, ImageObserver {
  private readonly operations: Counter<'verb' | 'outcome'>;
  private readonly durations: Histogram<'verb'>;
  private readonly sessionConnected: Gauge;
  private readonly sessionsOpened: Counter;
  private readonly sessionEnds: Counter<'cause'>;
  private readonly drift: Counter<'what'>;
  private readonly virtualIps: Gauge;
  private readonly virtualIpBackends: Gauge<'network' | 'service'>;
  private readonly diskUsed: Gauge;
  private readonly diskSize: Gauge;
  private readonly outputDrops: Counter;
  private readonly imagesRemoved: Counter;
  private readonly imageBytesRemoved: Counter;
  private countTasks: () => ReadonlyMap<TaskState, number> = () => new Map();
  private usage: Pick<UsageMeter, 'measureAll'> | undefined;
  private certificateExpiresAtMs: () => number | undefined = () => undefined;
  private countFaults: () => number = () => 0;

  /** For parts that register their metrics only when they are used. */
  readonly registry: Registry;

  constructor(registry: Registry) {
    this.registry = registry;
    const registers = [registry];
    this.operations = new Counter({
      name: 'skep_worker_container_operations_total',
      help: 'Calls to the container engine by verb and outcome.',
      labelNames: ['verb', 'outcome'],
      registers,
    });
    this.durations = new Histogram({
      name: 'skep_worker_container_operation_duration_seconds',
      help: 'Duration of calls to the container engine, by verb.',
      labelNames: ['verb'],
      buckets: [...LATENCY_BUCKETS_SECONDS],
      registers,
    });
    for (const verb of CONTAINER_VERBS) {
      this.durations.zero({ verb });
      for (const outcome of ['ok', 'failed']) this.operations.inc({ verb, outcome }, 0);
    }
    const session = 'skep_worker_session';
    this.sessionConnected = new Gauge({
      name: `${session}_connected`,
      help: '1 while this node has a session with the leader, otherwise 0.',
      registers,
    });
    this.sessionsOpened = new Counter({ name: `${session}s_total`, help: 'Registrations with a leader.', registers });
    this.sessionEnds = new Counter({
      name: `${session}_ends_total`,
      help: 'Ended sessions and attempts, by reason: redirected, refused or unanswered, or lost after registration.',
      labelNames: ['cause'],
      registers,
    });
    for (const cause of ['redirected', 'refused', 'lost']) this.sessionEnds.inc({ cause }, 0);
    this.drift = new Counter({
      name: 'skep_worker_network_drift_total',
      help: 'Drift in the data plane that was detected and repaired.',
      labelNames: ['what'],
      registers,
    });
    for (const what of DRIFT_KINDS) this.drift.inc({ what }, 0);
    this.virtualIps = new Gauge({
      name: 'skep_worker_virtual_ips',
      help: "Virtual IPs that this node's kernel balances.",
      registers,
    });
    this.virtualIpBackends = new Gauge({
      name: 'skep_worker_virtual_ip_backends',
      help: 'Replicas behind a virtual IP in the kernel, by network and service.',
      labelNames: ['network', 'service'],
      registers,
    });
    const images = 'skep_worker_image';
    this.diskUsed = new Gauge({
      name: `${images}_disk_used_bytes`,
      help: "Bytes in use on the disk that holds the engine's images.",
      registers,
    });
    this.diskSize = new Gauge({
      name: `${images}_disk_size_bytes`,
      help: "Size of the disk that holds the engine's images.",
      registers,
    });
    this.outputDrops = new Counter({
      name: 'skep_worker_archive_dropped_total',
      help: 'Ended tasks whose last output did not reach the archive.',
      registers,
    });
    this.imagesRemoved = new Counter({
      name: `${images}s_removed_total`,
      help: 'Images removed because the disk was too full.',
      registers,
    });
    this.imageBytesRemoved = new Counter({
      name: `${images}_bytes_removed_total`,
      help: 'Sizes of the images removed because the disk was too full, layers shared with others included.',
      registers,
    });
    this.registerTasks(registry);
    this.registerHealth(registry);
    registerTaskSeries(registry, async () => (await this.usage?.measureAll()) ?? []);
  }

  observeOutputDrop(): void {
    this.outputDrops.inc();
  }

  /** Sets the sources of the health metrics. The expiry is undefined while the machine is in no cluster. */
  followHealth(certificateExpiresAtMs: () => number | undefined, countFaults: () => number): void {
    this.certificateExpiresAtMs = certificateExpiresAtMs;
    this.countFaults = countFaults;
  }

  noteDrift(what: DriftKind): void {
    this.drift.inc({ what });
  }

  /** Sets the sources of the task counts and of the tasks' usage. */
  followTasks(countTasks: () => ReadonlyMap<TaskState, number>, usage?: Pick<UsageMeter, 'measureAll'>): void {
    this.usage = usage;
    this.countTasks = countTasks;
  }

  /** Takes the time and the outcome of one call to the engine. */
  async observe<T>(verb: ContainerVerb, act: () => Promise<T>): Promise<T> {
    const end = this.durations.startTimer({ verb });
    try {
      const result = await act();
      this.operations.inc({ verb, outcome: 'ok' });
      return result;
    } catch (error) {
      this.operations.inc({ verb, outcome: 'failed' });
      throw error;
    } finally {
      end();
    }
  }

  connected(): void {
    this.sessionsOpened.inc();
    this.sessionConnected.set(1);
  }

  disconnected(cause: 'redirected' | 'refused' | 'lost'): void {
    this.sessionConnected.set(0);
    this.sessionEnds.inc({ cause });
  }

  /** Records the state that the kernel now has. Removed services lose their series, which bounds the labels. */
  noteNetworkState(state: NetworkState): void {
    this.virtualIpBackends.reset();
    let count = 0;
    for (const network of state.networks) {
      for (const service of network.services.filter((candidate) => candidate.virtualIp !== '')) {
        count += 1;
        this.virtualIpBackends.set({ network: nameOfNetwork(network), service: service.name }, service.backends.length);
      }
    }
    this.virtualIps.set(count);
  }

  noteDiskUsage({ usedBytes, totalBytes }: DiskUsage): void {
    this.diskUsed.set(usedBytes);
    this.diskSize.set(totalBytes);
  }

  noteImageRemoved(sizeBytes: number): void {
    this.imagesRemoved.inc();
    this.imageBytesRemoved.inc(sizeBytes);
  }

  private registerHealth(registry: Registry): void {
    const expiresAtMs = (): number | undefined => this.certificateExpiresAtMs();
    const countFaults = (): number => this.countFaults();
    new Gauge({
      name: 'skep_worker_certificate_expiry_timestamp_seconds',
      help: "When this node's certificate expires, in seconds since 1970.",
      registers: [registry],
      collect() {
        const atMs = expiresAtMs();
        if (atMs === undefined) this.remove();
        else this.set(atMs / 1000);
      },
    });
    new Gauge({
      name: 'skep_worker_faults',
      help: 'Faults of this node, as /healthz lists them.',
      registers: [registry],
      collect() {
        this.set(countFaults());
      },
    });
  }

  private registerTasks(registry: Registry): void {
    const states = Object.keys(enums.TaskState) as TaskState[];
    const counts = (): ReadonlyMap<TaskState, number> => this.countTasks();
    new Gauge({
      name: 'skep_worker_tasks',
      help: 'Tasks assigned to this node by observed state.',
      labelNames: ['state'],
      registers: [registry],
      collect() {
        const now = counts();
        for (const state of states) this.set({ state }, now.get(state) ?? 0);
      },
    });
  }
}
