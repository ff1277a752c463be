import { computeIpv6PoolFill, computeNetworkFills, computePoolFill, computeRouteConflicts } from '@skep/allocation';
import { Counter, Gauge, Histogram, LATENCY_BUCKETS_SECONDS, type Registry } from '@skep/adapter-prometheus';
import { inSteps, raise, type Steps } from '@skep/base';
import { type AutoscaleOutcome, enums, type Service, type VolumeDeed } from '@skep/contracts';
import { isJob, isOneOff } from '@skep/objects';
import { completedReplicas } from '@skep/orchestration';
import type { ArchiveStream, Clock } from '@skep/ports';
import type { ChangeEvent, StoreView } from '@skep/store';
import type { AutoscaleObserver } from '../../orchestration/autoscaling/autoscaler.ts';
import { taskCounts } from '../../state/service-status.ts';
import type { ArchiveObserver } from '../history/archive-feeds.ts';
import { timeSliced } from '../../state/reconcile/time-slice.ts';
import type { RaftObserver } from '../../cluster/raft/options.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { VolumeObserver } from '../../volumes/cluster-volumes/volume-controller.ts';
import type { CertificateObserver } from '../../routes/certificate-context.ts';
import type { ControllerObserver } from '../../state/reconcile/controller-failures.ts';
import { registerBackupMetrics } from './backup-metrics.ts';
import { registerCertificateMetrics } from './certificate-metrics.ts';
import { registerProblemMetrics } from './problem-metrics.ts';

const OK_OR_FAILED = { outcome: ['ok', 'failed'] };

/** Series of a manager, all under `skep_`. Gauges are read from the store when they are scraped. */
export class ManagerMetrics
  implements RaftObserver, AutoscaleObserver, VolumeObserver, ArchiveObserver, CertificateObserver, ControllerObserver
{
  private readonly clock: Clock;
  private readonly proposals: Histogram;
  private readonly logWrites: Histogram;
  private readonly snapshots: Histogram;
  private readonly snapshotSize: Gauge;
  private readonly proposalOutcomes: Counter<'outcome'>;
  private readonly scheduling: Histogram;
  private readonly autoscaling: Counter<'outcome'>;
  private readonly autoscaleQueries: Counter<'outcome'>;
  private readonly volumeCalls: Counter<'deed' | 'outcome'>;
  private readonly archiveDrops: Counter<'kind'>;
  private readonly acmeAttempts: Counter<'outcome'>;
  private readonly controllerErrors: Counter<'controller'>;
  private readonly registry: Registry;

  constructor(registry: Registry, clock: Clock) {
    this.clock = clock;
    this.registry = registry;
    this.proposals = this.latency(
      'skep_raft_proposal_duration_seconds',
      'Time from a proposal on the leader until it is applied there.',
    );
    this.logWrites = this.latency('skep_raft_log_write_duration_seconds', 'Time until a log write is durable.');
    this.snapshots = this.latency(
      'skep_raft_snapshot_duration_seconds',
      "Time to save a snapshot of this manager's state.",
    );
    this.snapshotSize = new Gauge({
      name: 'skep_raft_snapshot_size_bytes',
      help: 'Size of the snapshot that this manager saved last; 0 when it has saved none since it started.',
      registers: [registry],
    });
    this.proposalOutcomes = this.counter('skep_raft_proposals_total', 'Proposals, by outcome.', {
      outcome: ['applied', 'conflict', 'failed'],
    });
    this.scheduling = this.latency(
      'skep_scheduler_task_duration_seconds',
      "Time from a task's creation until it is assigned to a node.",
    );
    this.autoscaling = this.counter(
      'skep_autoscaler_decisions_total',
      'Autoscaler evaluations on this manager, by outcome.',
      {
        outcome: Object.keys(enums.AutoscaleOutcome),
      },
    );
    this.autoscaleQueries = this.counter(
      'skep_autoscaler_queries_total',
      'Prometheus queries of the autoscaler on this manager, by outcome.',
      OK_OR_FAILED,
    );
    this.volumeCalls = new Counter({
      name: 'skep_volume_calls_total',
      help: 'Volume plugin calls that this manager requested from nodes, by action and outcome.',
      labelNames: ['deed', 'outcome'],
      registers: [registry],
    });
    for (const deed of Object.keys(enums.VolumeDeed)) {
      for (const outcome of ['ok', 'failed']) this.volumeCalls.inc({ deed, outcome }, 0);
    }
    this.archiveDrops = this.counter(
      'skep_archive_dropped_total',
      'Events, audit records and log lines that did not reach an archive, by kind.',
      { kind: ['events', 'audit', 'logs'] },
    );
    this.acmeAttempts = this.counter(
      'skep_acme_attempts_total',
      "This manager's attempts to get a certificate from the ACME authority, by outcome.",
      OK_OR_FAILED,
    );
    this.controllerErrors = this.counter(
      'skep_controller_errors_total',
      "Unexpected errors in the leader's controllers on this manager, by controller.",
      { controller: [] },
    );
  }

  /** Gives each controller its series, so that a query sees its first error as an increase. */
  observeControllers(names: readonly string[]): void {
    for (const controller of names) this.controllerErrors.inc({ controller }, 0);
  }

  observeControllerError(controller: string): void {
    this.controllerErrors.inc({ controller });
  }

  observeAcmeAttempt(outcome: 'ok' | 'failed'): void {
    this.acmeAttempts.inc({ outcome });
  }

  observeArchiveDrop(kind: ArchiveStream['kind'], count: number): void {
    this.archiveDrops.inc({ kind }, count);
  }

  observeAutoscaling(outcome: AutoscaleOutcome): void {
    this.autoscaling.inc({ outcome });
  }

  observeAutoscaleQuery(outcome: 'ok' | 'failed'): void {
    this.autoscaleQueries.inc({ outcome });
  }

  observeVolumeStep(deed: VolumeDeed, outcome: 'ok' | 'failed'): void {
    this.volumeCalls.inc({ deed, outcome });
  }

  observeProposal(durationMs: number, outcome: 'applied' | 'conflict' | 'failed'): void {
    this.proposals.observe(durationMs / 1000);
    this.proposalOutcomes.inc({ outcome });
  }

  observeLogWrite(durationMs: number): void {
    this.logWrites.observe(durationMs / 1000);
  }

  observeSnapshot(durationMs: number, sizeBytes: number): void {
    this.snapshots.observe(durationMs / 1000);
    this.snapshotSize.set(sizeBytes);
  }

  /** From now on each scrape asks how much of the state directory's file system is left. */
  followDisk(space: () => Promise<{ readonly availableBytes: number; readonly totalBytes: number }>): void {
    this.gauge('skep_state_available_bytes', 'Free space on the file system of the state directory.', async () => {
      return (await space()).availableBytes;
    });
    this.gauge('skep_state_total_bytes', 'Size of the file system of the state directory.', async () => {
      return (await space()).totalBytes;
    });
  }

  /**
   * Follows a store: gauges read it at each scrape, scheduling latency comes from its events. Returns the way to end
   * it, after which another may be followed: a manager that rejoins has a new store.
   */
  follow(store: ReplicatedStore, sessionCount: () => number): () => void {
    const others = new Set(this.metricNames());
    this.gauge('skep_manager_leader', '1 on the leader, otherwise 0.', () =>
      store.leadership().role === 'leader' ? 1 : 0,
    );
    this.gauge('skep_manager_leader_known', '1 while this manager knows the leader, otherwise 0.', () =>
      store.leadership().leaderRaftId === '' ? 0 : 1,
    );
    this.gauge('skep_raft_term', 'Current term.', () => store.position().term);
    this.gauge('skep_raft_commit_index', 'Last log index known to be committed.', () => store.position().commitIndex);
    this.gauge('skep_raft_applied_index', 'Last log index applied to the store.', () => store.position().appliedIndex);
    this.gauge('skep_raft_members', 'Members of the raft configuration.', () => store.members().length);
    this.registerMembers(store);
    this.gauge('skep_dispatcher_sessions', 'Worker sessions open at this manager.', sessionCount);
    this.gauge('skep_services', 'Services in the store.', () => store.view.count('service'));
    this.gauge('skep_networks', 'Networks in the store.', () => store.view.count('network'));
    this.gauge('skep_secrets', 'Secrets in the store.', () => store.view.count('secret'));
    this.gauge('skep_configs', 'Configs in the store.', () => store.view.count('config'));
    this.gauge('skep_volumes', 'Cluster volumes in the store.', () => store.view.count('volume'));
    this.gauge('skep_volumes_with_problems', 'Cluster volumes that are blocked by a problem.', () => {
      return store.view.list('volume').filter(({ problem }) => problem !== '').length;
    });
    this.registerAddresses(store);
    this.gaugeBy('state', { name: 'skep_nodes', help: 'Nodes by state.' }, () => countStates(store.view, 'node'));
    this.gaugeBy('state', { name: 'skep_tasks', help: 'Tasks by observed state.' }, () =>
      countStates(store.view, 'task'),
    );
    this.registerServices(store);
    registerBackupMetrics(this.registry, store.view, this.clock);
    registerCertificateMetrics(this.registry, store.view);
    registerProblemMetrics(this.registry, store, this.clock);
    const unsubscribe = store.subscribe((commit) => {
      if (store.leadership().role === 'leader') commit.events.forEach((event) => this.observeScheduling(event));
    });
    const own = this.metricNames().filter((name) => !others.has(name));
    return () => {
      unsubscribe();
      for (const name of own) this.registry.removeSingleMetric(name);
    };
  }

  private metricNames(): readonly string[] {
    return this.registry.getMetricsAsArray().map(({ name }) => name);
  }

  private observeScheduling(event: ChangeEvent): void {
    if (event.kind !== 'task' || event.action !== 'updated') return;
    if (event.previous.status.state === 'assigned' || event.object.status.state !== 'assigned') return;
    const waitedMs = Math.max(0, this.clock.wallTimeMs() - event.object.meta.createdAtMs);
    this.scheduling.observe(waitedMs / 1000);
  }

  /** One series per member: a cluster has at most a handful. Members that left lose theirs. */
  private registerMembers(store: ReplicatedStore): void {
    new Gauge({
      name: 'skep_raft_member_reachable',
      help: '1 for this manager and each member that it is connected to, otherwise 0.',
      labelNames: ['node_id', 'address'],
      registers: [this.registry],
      collect() {
        this.reset();
        for (const { nodeId, address, reachable } of store.members()) {
          this.set({ node_id: nodeId, address }, reachable ? 1 : 0);
        }
      },
    });
  }

  private registerAddresses({ view }: ReplicatedStore): void {
    const pools = { ipv4: computePoolFill, ipv6: computeIpv6PoolFill };
    const byFamily = (name: string, help: string, count: 'total' | 'used'): void => {
      new Gauge({
        name,
        help,
        labelNames: ['family'],
        registers: [this.registry],
        collect() {
          const cluster = view.cluster();
          for (const [family, fillOf] of Object.entries(pools)) {
            this.set({ family }, cluster === undefined ? 0 : fillOf(view, cluster)[count]);
          }
        },
      });
    };
    byFamily('skep_address_pool_subnets', 'Total subnets in the address pools.', 'total');
    byFamily(
      'skep_address_pool_subnets_used',
      'Subnets that are allocated to networks or blocked by routes of nodes.',
      'used',
    );
    const usedHelp = "Fraction of a network's addresses that are allocated, 0 to 1.";
    this.gaugeBy('network', { name: 'skep_network_addresses_used_ratio', help: usedHelp }, function* () {
      const fills = [...(yield* computeNetworkFills(view))];
      return byNetworkName(view, new Map(fills.map(([id, { total, used }]) => [id, total === 0 ? 0 : used / total])));
    });
    const conflictsHelp = 'Routes of nodes that overlap the subnet of a network.';
    this.gaugeBy('network', { name: 'skep_network_route_conflicts', help: conflictsHelp }, function* () {
      const counts = new Map<string, number>();
      yield* inSteps(computeRouteConflicts(view), ({ network }) => raise(counts, network.id, 1));
      return byNetworkName(view, counts);
    });
  }

  private registerServices(store: ReplicatedStore): void {
    const byService = (name: string, help: string, countOf: (service: Service) => number): void => {
      this.gaugeBy('service', { name, help }, function* () {
        const counts = new Map<string, number>();
        for (const service of store.view.list('service')) {
          // Jobs are not meant to keep running, and would look as if they had failed to.
          if (isJob(service.spec.mode)) continue;
          counts.set(service.spec.annotations.name, countOf(service));
          yield;
        }
        return counts;
      });
    };
    byService(
      'skep_service_tasks_desired',
      'Desired tasks, by service. Completed replicas are not counted.',
      (service) => {
        const { desiredTasks } = taskCounts(store.view, service);
        // A global service counts only the tasks that are to run.
        return service.spec.mode.kind === 'global'
          ? desiredTasks
          : desiredTasks - completedReplicas(store.view, service);
      },
    );
    byService(
      'skep_service_tasks_running',
      'Running tasks whose desired state is running, by service.',
      (service) => taskCounts(store.view, service).runningTasks,
    );
    new Gauge({
      name: 'skep_job_failed',
      help: '1 for each job whose latest run failed, 0 for each other job.',
      labelNames: ['service'],
      registers: [this.registry],
      collect() {
        this.reset();
        for (const { spec, jobStatus } of store.view.list('service')) {
          if (!isJob(spec.mode) || isOneOff({ spec })) continue;
          this.set({ service: spec.annotations.name }, jobStatus?.runs.at(-1)?.state === 'failed' ? 1 : 0);
        }
      },
    });
  }

  /** A counter with one label, and a series for each of its values from the start. */
  private counter(name: string, help: string, label: Readonly<Record<string, readonly string[]>>): Counter {
    const counter = new Counter({ name, help, labelNames: Object.keys(label), registers: [this.registry] });
    for (const [key, values] of Object.entries(label)) for (const value of values) counter.inc({ [key]: value }, 0);
    return counter;
  }

  private latency(name: string, help: string): Histogram {
    return new Histogram({ name, help, buckets: [...LATENCY_BUCKETS_SECONDS], registers: [this.registry] });
  }

  private gauge(name: string, help: string, read: () => number | Promise<number>): void {
    new Gauge({
      name,
      help,
      registers: [this.registry],
      async collect() {
        this.set(await read());
      },
    });
  }

  /** One series for each value of a label. Read in turns with other work: a look at every task outlasts an election. */
  private gaugeBy(
    label: string,
    series: { readonly name: string; readonly help: string },
    read: () => Steps<ReadonlyMap<string, number>>,
  ): void {
    const { clock } = this;
    new Gauge({
      ...series,
      labelNames: [label],
      registers: [this.registry],
      async collect() {
        const values = await timeSliced(read(), { clock });
        this.reset();
        for (const [key, value] of values ?? []) this.set({ [label]: key }, value);
      },
    });
  }
}

/** With the states that nobody is in. */
function* countStates(view: StoreView, kind: 'node' | 'task'): Steps<ReadonlyMap<string, number>> {
  const states = Object.keys(kind === 'node' ? enums.NodeState : enums.TaskState);
  const counts = new Map(states.map((state) => [state, 0]));
  yield* inSteps(view.capture(kind), ({ status }) => raise(counts, status.state, 1));
  return counts;
}

/** Of every network; 0 for those without a value. */
function byNetworkName(view: StoreView, byId: ReadonlyMap<string, number>): ReadonlyMap<string, number> {
  return new Map(view.list('network').map(({ id, spec }) => [spec.annotations.name, byId.get(id) ?? 0]));
}
