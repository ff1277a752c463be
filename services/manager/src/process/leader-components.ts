import type { Runnable } from '@skep/ports';
import { findImageProblem, prepareRestoredImages } from '../orchestration/revisions/successor-images.ts';
import { createBackupComponents } from '../volumes/backups/backup-components.ts';
import { RootRotator } from '../cluster/ca/root-rotator.ts';
import { EncryptionGuard } from '../cluster/encryption-guard.ts';
import { Autoscaler } from '../orchestration/autoscaling/autoscaler.ts';
import { queryPrometheus } from '../orchestration/autoscaling/prometheus-query.ts';
import { UsageBoard } from '../orchestration/autoscaling/usage-board.ts';
import { ContainerController } from '../engines/containers/container-controller.ts';
import { createControllers } from '../orchestration/controllers.ts';
import { VolumeController } from '../volumes/cluster-volumes/volume-controller.ts';
import { Dispatcher } from '../orchestration/dispatcher/dispatcher.ts';
import { auditReaper } from '../monitoring/history/audit-reaper.ts';
import { LogBroker } from '../monitoring/logs/log-broker.ts';
import { Notifier } from '../monitoring/notifications/notifier.ts';
import { sendRequest } from '../monitoring/notifications/send-request.ts';
import { BuildTagCollector } from '../engines/images/build-tag-collector.ts';
import { EngineObserver } from '../engines/pool/engine-observer.ts';
import { ImageKeeper } from '../engines/images/image-keeper.ts';
import { ImageReplicator } from '../engines/images/image-replicator.ts';
import { StaleNameSweeper } from '../engines/images/stale-name-sweeper.ts';
import { failingRoutesRecorder } from '../monitoring/problems/failing-routes.ts';
import { KeyedController } from '../state/reconcile/keyed-controller.ts';
import { TermTimeline } from '../state/reconcile/term-timeline.ts';
import type { TimestampClock } from '../state/reconcile/timestamp-clock.ts';
import { TimeRepairer } from '../state/reconcile/future-timestamps.ts';
import { StackOperationController } from '../orchestration/operations/operation-controller.ts';
import { RouteChecks } from '../orchestration/revisions/route-checks.ts';
import { RevisionReleases } from '../orchestration/revisions/stack-releases.ts';
import { TagChecker } from '../engines/images/tag-checker.ts';
import { UpgradeSchedules } from '../orchestration/upgrades/upgrade-schedules.ts';
import { CertificateController } from '../routes/certificate-controller.ts';
import { loadAcme } from '../routes/load-acme.ts';
import { TrafficBoard } from '../monitoring/traffic/traffic-board.ts';
import { TrafficMonitor } from '../monitoring/traffic/traffic-monitor.ts';
import { UsageMonitor, type UsageMonitorDependencies } from '../monitoring/usage/usage-monitor.ts';
import { ControllerFailures } from '../state/reconcile/controller-failures.ts';
import type { NodeBudget } from '../volumes/local-volumes/operations/node-budget.ts';
import { createMoveComponents } from '../volumes/local-volumes/move-components.ts';
import type { ReplicatedStore } from '../state/replicated-store.ts';
import type { ApiWiring } from './api-wiring.ts';
import type { ClusterRuntimeOptions } from './runtime-options.ts';
import { FileKeeper } from '../engines/projects/file-keeper.ts';
import { contentOf } from '../state/revision-content.ts';

interface LeaderOptions extends Pick<ClusterRuntimeOptions, 'random' | 'logger' | 'signer'> {
  readonly metrics: Pick<
    ClusterRuntimeOptions['metrics'],
    `observe${'Autoscaling' | 'AutoscaleQuery' | 'VolumeStep' | 'AcmeAttempt' | 'Controllers' | 'ControllerError'}`
  >;
}

interface LeaderWiring extends Pick<ApiWiring, 'api' | 'pool' | 'leading' | 'nodeId' | 'ownPorts' | 'volumeProgress'> {
  readonly store: ReplicatedStore & Pick<ApiWiring['store'], 'captureState'>;
  readonly clock: TimestampClock;
  readonly history: Pick<UsageMonitorDependencies, 'series'>;
  readonly images: Pick<ApiWiring['images'], 'ensure' | 'copyPinned' | 'copyPrecedent'>;
}

/** Creates everything that only the leader runs, for one term. */
export function createLeaderComponents(options: LeaderOptions, wiring: LeaderWiring): readonly Runnable[] {
  const { random, logger, signer, metrics: observer } = options;
  const { store, pool, leading, clock } = wiring;
  const { series } = wiring.history;
  const failures = new ControllerFailures({ store, clock, logger, observer });
  const dependencies = { store, clock, random, logger, failures };
  const steady = { ...dependencies, clock: clock.steady };
  const usages = new UsageBoard(dependencies);
  const timeline = new TermTimeline(dependencies);
  const traffic = new TrafficBoard({ ...dependencies, timeline });
  const dispatcher = new Dispatcher({ ...dependencies, usages, traffic, ownPorts: wiring.ownPorts });
  const ask: Dispatcher['ask'] = async (...question) => dispatcher.ask(...question);
  const routeChecks = new RouteChecks({ store, answers: traffic, ask });
  const releases = new RevisionReleases({ ...steady, timeline });
  const { images, volumeProgress: progress } = wiring;
  const volumeData = { ...steady, timeline, pool, releases, images, progress, budgets: new Map<string, NodeBudget>() };
  const components = [
    leading.timeline.hold(timeline),
    failures,
    ...createControllers({ ...steady, timeline, answers: traffic }),
    new KeyedController({ ...steady, decision: auditReaper() }),
    new KeyedController({ ...steady, decision: failingRoutesRecorder(traffic, routeChecks) }),
    new TimeRepairer(steady),
    new RootRotator({ ...dependencies, clock: clock.machine, signer }),
    new EncryptionGuard({ ...dependencies, control: wiring.api.Control }),
    new Autoscaler({ ...steady, usages, query: queryPrometheus, observer }),
    leading.usageMonitor.hold(new UsageMonitor({ store, clock, usages, traffic, series, selfNodeId: wiring.nodeId })),
    leading.trafficMonitor.hold(new TrafficMonitor({ store, clock, traffic, routeChecks })),
    new VolumeController({ ...dependencies, ask, observer }),
    new ContainerController({ ...dependencies, engines: new EngineObserver(pool) }),
    ...createMoveComponents(volumeData, ask),
    ...createBackupComponents({ ...volumeData, captureState: () => store.captureState() }, (upkeep) =>
      leading.repositoryUpkeep.hold(upkeep),
    ),
    new StackOperationController({
      ...steady,
      timeline,
      routeChecks,
      progress: wiring.volumeProgress,
      api: { ...wiring.api.Control, ...wiring.api.Stacks, ...wiring.api.StackBackups, ...wiring.api.VolumeOperations },
      prepareImages: (steps, signal) =>
        prepareRestoredImages({ pool, images: wiring.images }, store.view, steps, signal),
      fetchImage: (spec, signal) => findImageProblem({ pool, images: wiring.images }, store.view, { spec }, signal),
    }),
    new TagChecker({ ...steady, resolveImage: wiring.api.Images.resolveImage }),
    new UpgradeSchedules({ ...steady, upgradeStack: wiring.api.Upgrades.upgradeStack }),
    new CertificateController({ ...steady, signer, observer, loadAcme }),
    new Notifier({ ...steady, send: sendRequest }),
    new BuildTagCollector(dependencies),
    new ImageKeeper({ ...dependencies, pool }),
    new ImageReplicator({ ...dependencies, pool, usages, images: wiring.images }),
    new FileKeeper({ ...dependencies, pool, servicesOf: (revision) => contentOf(revision)?.services ?? [] }),
    new StaleNameSweeper({ ...dependencies, pool }),
    leading.dispatcher.hold(dispatcher),
    leading.logBroker.hold(new LogBroker({ ...dependencies, clock: clock.machine })),
  ];
  observer.observeControllers(components.map(({ name }) => name));
  return components;
}
