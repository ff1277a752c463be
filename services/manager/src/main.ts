#!/usr/bin/env node
import { isServed, taskSocketBeside } from '@skep/adapter-grpc';
import { startHttpServer } from '@skep/adapter-http';
import { createMetricsRegistry } from '@skep/adapter-prometheus';
import { StateDirectory } from '@skep/adapter-state-dir';
import {
  collectAfterStart,
  countBuffersAsHeap,
  PinoLogger,
  SettingsError,
  SystemClock,
  SystemRandom,
} from '@skep/adapter-system';
import { X509Signer } from '@skep/adapter-x509';
import { messageOf } from '@skep/base';
import { ManagerProcess } from './process/manager-process.ts';
import { describeFailure, writeProblem } from './process/problem-file.ts';
import { MANAGER_HELP, type ManagerSettings, parseSettings, socketOfEnvironment } from './settings.ts';
import { watchLock } from './monitoring/metrics/locked-gauge.ts';
import { ManagerMetrics } from './monitoring/metrics/manager-metrics.ts';
import { watchOwnCertificate } from './monitoring/metrics/own-certificate.ts';
import { PRODUCT_VERSION } from './version.ts';

/** A process that has not stopped after this long is stuck, and exits before its supervisor would kill it. */
const STOP_TIMEOUT_MS = 10_000;
/** The default metrics port, which is also the usual port of the Docker Engine's own metrics. */
const SHARED_METRICS_PORT = 9323;

async function run(settings: ManagerSettings): Promise<void> {
  countBuffersAsHeap();
  collectAfterStart();
  const logger = new PinoLogger({ level: settings.logLevel, fields: { process: 'manager' } });
  const clock = new SystemClock();
  const registry = createMetricsRegistry('manager');
  const stateDirectory = await StateDirectory.open(settings.stateDirectory);
  if (await stateDirectory.reserve.releaseIfFull()) logger.warn('disk-reserve-used');
  const metrics = new ManagerMetrics(registry, clock);
  metrics.followDisk(() => stateDirectory.space());
  const manager = new ManagerProcess({
    socketPath: settings.socketPath,
    dockerApiSocketPath: settings.dockerApiSocketPath,
    dockerApiAddress: settings.dockerApiAddress,
    dashboardAddress: settings.dashboardAddress,
    metricsAddress: settings.metricsAddress,
    stateDirectory,
    signer: new X509Signer(),
    clock,
    random: new SystemRandom(),
    logger,
    metrics,
    productVersion: PRODUCT_VERSION,
    hostname: settings.hostname,
    snapshots: settings.snapshots,
  });
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => {
      logger.info('stopping', { signal });
      setTimeout(() => process.exit(1), STOP_TIMEOUT_MS).unref();
      manager.end();
    });
  }
  watchLock(() => manager.isLocked, registry);
  const certificateProblem = watchOwnCertificate(stateDirectory, registry, clock);
  const health = async (): Promise<string> => (await certificateProblem()) || manager.health;
  const http = await startHttpServer(settings.metricsAddress, { metrics: registry, health }).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EADDRINUSE' || !settings.metricsAddress.endsWith(`:${SHARED_METRICS_PORT}`)) throw error;
      // The port is not tried again, because an engine that restarts must find it free.
      const remedy =
        "Set the manager's SKEP_METRICS_ADDRESS to a free port. After a reboot it may take this one first.";
      logger.error('metrics-not-served', { error, remedy });
      manager.startWarnings.push(`Port ${SHARED_METRICS_PORT} is in use, so this manager serves no metrics. ${remedy}`);
    },
  );
  const docker = manager.dockerApi;
  // Managers that share a socket directory also share the default path, and must still start.
  await Promise.all([
    docker.listenUnix(settings.dockerApiSocketPath, 'cluster'),
    docker.listenUnix(taskSocketBeside(settings.socketPath), 'node'),
  ]).catch((error: unknown) => {
    logger.error('docker-api-not-served', { error, remedy: 'Set --docker-api-socket to a free path.' });
  });
  try {
    await manager.run();
  } catch (error) {
    logger.error('manager-failed', { error });
    throw error;
  } finally {
    await Promise.all([http?.close(), docker.close()]);
  }
}

const args = process.argv.slice(2);
// The systemd unit passes no arguments. A user who mistypes one sees the error, and may mean another socket.
let socketPath = args.length === 0 ? socketOfEnvironment(process.env) : undefined;
try {
  const settings = parseSettings(args, process.env);
  if (settings === 'help') process.stdout.write(MANAGER_HELP);
  else {
    socketPath = settings.socketPath;
    await run(settings);
    writeProblem(socketPath, '');
  }
  process.exit(0);
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  // A second process that was started by mistake must not speak for the one that runs.
  if (socketPath !== undefined && !(await isServed(socketPath))) writeProblem(socketPath, describeFailure(error));
  process.exit(error instanceof SettingsError ? 2 : 1);
}
