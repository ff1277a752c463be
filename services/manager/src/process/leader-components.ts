import type { Runnable } from '@skep/ports';
import { createBackupComponents } from '../backups/backup-components.ts';
import { RootRotator } from '../ca/root-rotator.ts';
import { Autoscaler } from '../controllers/autoscaling/autoscaler.ts';
import { queryPrometheus } from '../controllers/autoscaling/prometheus-query.ts';
import { UsageBoard } from '../controllers/autoscaling/usage-board.ts';
import { ContainerController } from '../controllers/container-controller.ts';
import { createControllers } from '../controllers/controllers.ts';
import { VolumeController } from '../controllers/volume-controller.ts';
import { Dispatcher } from '../dispatcher/dispatcher.ts';
import { LogBroker } from '../logs/log-broker.ts';
import { Notifier } from '../notifications/notifier.ts';
import { sendRequest } from '../notifications/send-request.ts';
import { BuildTagCollector } from '../pool/build-tag-collector.ts';
import { EngineObserver } from '../pool/engine-observer.ts';
import { ImageKeeper } from '../pool/image-keeper.ts';
import { StaleNameSweeper } from '../pool/stale-name-sweeper.ts';
import { SteadyClock } from '../reconcile/steady-clock.ts';
import { TimeRepairer } from '../reconcile/time-repairer.ts';
import { RevisionController } from '../revisions/revision-controller.ts';
import { CertificateController } from '../route-certificates/certificate-controller.ts';
import { loadAcme } from '../route-certificates/load-acme.ts';
import { UsageMonitor } from '../usage/usage-monitor.ts';
import { createMoveComponents } from '../volume-data/move-components.ts';
import type { ApiWiring } from './api-wiring.ts';
import type { ClusterRuntimeOptions } from './runtime-options.ts';

/** Creates everything that only the leader runs, for one term. */
export function createLeaderComponents(options: ClusterRuntimeOptions, wiring: ApiWiring): readonly Runnable[] {
  const { clock, random, logger, signer, metrics: observer } = options;
  const { store, pool, leading } = wiring;
  const dependencies = { store, clock, random, logger };
  const steady = { ...dependencies, clock: new SteadyClock(dependencies) };
  const usages = new UsageBoard(dependencies);
  const dispatcher = new Dispatcher({ ...dependencies, usages, ownPorts: wiring.ownPorts });
  const volumeData = { ...dependencies, pool, images: wiring.images, progress: wiring.volumeProgress };
  return [
    ...createControllers(steady),
    new TimeRepairer(steady),
    new RootRotator({ ...dependencies, signer }),
    new Autoscaler({ ...steady, usages, query: queryPrometheus, observer }),
    leading.usageMonitor.hold(new UsageMonitor({ store, clock, usages, selfNodeId: wiring.nodeId })),
    new VolumeController({ ...dependencies, ask: async (...question) => dispatcher.ask(...question), observer }),
    new ContainerController({ ...dependencies, engines: new EngineObserver(pool) }),
    ...createMoveComponents(volumeData),
    ...createBackupComponents({ ...volumeData, ...steady, captureState: () => store.captureState() }),
    new RevisionController({ ...steady, control: wiring.api.Control }),
    new CertificateController({ ...steady, signer, observer, loadAcme }),
    new Notifier({ ...steady, send: sendRequest }),
    new BuildTagCollector(dependencies),
    new ImageKeeper({ ...dependencies, pool }),
    new StaleNameSweeper({ ...dependencies, pool }),
    leading.dispatcher.hold(dispatcher),
    leading.logBroker.hold(new LogBroker(dependencies)),
  ];
}
