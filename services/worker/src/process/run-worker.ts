import { DockerDiagnostics, DockerEngine } from '@skep/adapter-docker';
import { startHttpServer } from '@skep/adapter-http';
import { ProcessCommandRunner } from '@skep/adapter-iproute';
import { createMetricsRegistry } from '@skep/adapter-prometheus';
import type { StateDirectory } from '@skep/adapter-state-dir';
import { SystemRandom } from '@skep/adapter-system';
import { parseJoinToken, rootDigest, X509Signer } from '@skep/adapter-x509';
import type { Clock, Logger } from '@skep/ports';
import type { NodeNames } from '../network/dns/node-names.ts';
import { findPlannedStop } from './planned-stop.ts';
import type { WorkerSettings } from '../settings.ts';
import { MeteredEngine } from '../monitoring/metrics/metered-engine.ts';
import { WorkerMetrics } from '../monitoring/metrics/worker-metrics.ts';
import { WorkerProcess } from './worker-process.ts';

/** A worker that takes longer than this to stop is stuck, and exits with an error. */
const STOP_TIMEOUT_MS = 10_000;

/** What main.ts creates before it loads the rest of the worker, so that DNS answers early. */
export interface BegunWorker {
  readonly state: StateDirectory;
  readonly names: NodeNames;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Puts the worker's parts together, and runs them until the process is told to end. */
export async function runWorker(settings: WorkerSettings, begun: BegunWorker): Promise<void> {
  const { logger, clock } = begun;
  const registry = createMetricsRegistry('worker');
  const metrics = new WorkerMetrics(registry);
  const docker = new DockerEngine({ socketPath: settings.dockerSocketPath, clock, logger });
  const worker = new WorkerProcess({
    ...begun,
    settings,
    engine: new MeteredEngine(docker, metrics),
    volumeChanges: (signal) => docker.volumeChanges(signal),
    diagnostics: new DockerDiagnostics(settings.dockerSocketPath),
    signer: new X509Signer(),
    tokens: { parse: parseJoinToken, rootDigest },
    random: new SystemRandom(),
    metrics,
  });
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => {
      logger.info('stopping', { signal });
      void stop(worker);
    });
  }
  // /healthz passes without a session: containers still run, and a restart would not bring the managers back.
  const http = await startHttpServer(settings.metricsAddress, { metrics: registry, health: () => worker.health });
  try {
    await worker.run();
  } catch (error) {
    logger.error('worker-failed', { error });
    throw error;
  } finally {
    await http.close();
  }
}

async function stop(worker: WorkerProcess): Promise<void> {
  const plannedStop = await findPlannedStop(new ProcessCommandRunner());
  if (plannedStop !== undefined) await worker.announceStop(plannedStop);
  setTimeout(() => process.exit(1), STOP_TIMEOUT_MS).unref();
  worker.end();
}
