import { globSync, writeFileSync } from 'node:fs';
import { RpcChannel } from '@skep/adapter-grpc';
import type { Cluster, ControlMethods, Node, Service, Task } from '@skep/contracts';
import { type ClusterNode, eventually } from '@skep/testing';
import { serviceSpec } from '../service-spec.ts';

/** Runs a swarmctl command that must succeed, and returns its output. */
export type Swarmctl = (...args: string[]) => Promise<string>;

export const SECRET = 'written by the release';
export const CONFIG = 'level = 3\n';
export const PUBLISHED_PORT = 8080;
export const BACKUP_ENVIRONMENT = { SKEP_BACKUP_PASSPHRASE: 'passphrase of a test cluster' };
/** The lowest value allowed, so that a small workload causes a snapshot. */
export const EARLY_SNAPSHOTS = { SKEP_SNAPSHOT_ENTRIES: '100' };
export const TIMEOUT_MS = 150_000;

const QUICKLY = ['--no-resolve-image', '--update-monitor', '500ms'];

/**
 * Creates a secret, a config, a network, a job with two runs and a service with three versions. The first half of the
 * changes ends up in a snapshot of `manager`, which needs EARLY_SNAPSHOTS, and the second half in its log.
 */
export async function createWorkload(swarmctl: Swarmctl, manager: ClusterNode): Promise<void> {
  const { directory } = manager.host;
  writeFileSync(`${directory}/secret`, SECRET);
  writeFileSync(`${directory}/config`, CONFIG);
  await swarmctl('secret', 'create', 'password', `${directory}/secret`);
  await swarmctl('config', 'create', 'settings', `${directory}/config`);
  await swarmctl('network', 'create', '--label', 'tier=back', 'backend');
  const web = `--name web --replicas 2 --network backend --publish ${PUBLISHED_PORT}:80`.split(' ');
  await swarmctl('service', 'create', ...QUICKLY, ...web, '--secret', 'password', '--config', 'settings', 'skep/web:1');
  await swarmctl('service', 'update', '--env-add', 'STEP=2', 'web');
  const job = ['--no-resolve-image', '--name', 'migrate', '--mode', 'replicated-job'];
  await swarmctl('service', 'create', ...job, 'skep/web:1', 'true');
  await writeUntilSnapshot(manager);
  await swarmctl('service', 'update', ...QUICKLY, '--image', 'skep/web:2', 'web');
  await swarmctl('job', 'run', 'migrate');
  const agent = ['--name', 'agent', '--mode', 'global', '--network', 'backend'];
  await swarmctl('service', 'create', ...QUICKLY, ...agent, 'skep/web:1');
}

async function writeUntilSnapshot(manager: ClusterNode): Promise<void> {
  const channel = new RpcChannel({ address: `unix://${manager.socketPath}` });
  const control = channel.client<ControlMethods>('Control');
  const call = { deadlineMs: 10_000 };
  const write = async (): Promise<void> => {
    await control.createService({ spec: serviceSpec({ name: 'filler', replicas: 0 }) }, call);
    await control.removeService({ reference: 'filler' }, call);
    if (globSync(`${manager.stateDirectory}/raft/**/*.snapshot`).length === 0) throw new Error('there is none yet');
  };
  await eventually(write, { timeoutMs: TIMEOUT_MS, intervalMs: 1, what: 'a snapshot' }).finally(() => channel.close());
}

export async function json<T>(swarmctl: Swarmctl, command: string): Promise<T> {
  return JSON.parse(await swarmctl(...command.split(' '), '--format', 'json')) as T;
}

/** The workload as swarmctl prints it, without what changes when a node restarts. */
export async function describeWorkload(swarmctl: Swarmctl): Promise<Record<string, unknown>> {
  const services = await json<Service[]>(swarmctl, 'service inspect web agent migrate');
  const clusters = await json<Cluster[]>(swarmctl, 'cluster inspect');
  return {
    clusters: clusters.map(({ id, spec }) => ({ id, spec })),
    workerToken: await swarmctl('join-token', 'worker', '--quiet'),
    services: services.map(({ id, spec, specVersion, endpoint }) => ({ id, spec, specVersion, endpoint })),
    versions: await json(swarmctl, 'service history web'),
    runs: await json(swarmctl, 'job history migrate'),
    secrets: await json(swarmctl, 'secret inspect password'),
    configs: await json(swarmctl, 'config inspect settings'),
    networks: await json(swarmctl, 'network ls'),
  };
}

/** Each node's ID and spec, in the order of their IDs. */
export async function describeNodes(swarmctl: Swarmctl): Promise<Pick<Node, 'id' | 'spec'>[]> {
  const nodes = await json<Node[]>(swarmctl, 'node ls');
  return nodes.map(({ id, spec }) => ({ id, spec })).sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** The running tasks of a service, once there are `count` of them. */
export function runningTasks(swarmctl: Swarmctl, service: string, count: number): Promise<Task[]> {
  const list = async (): Promise<Task[]> => {
    const tasks = await json<Task[]>(swarmctl, `service ps ${service}`);
    const running = tasks.filter((task) => task.desiredState === 'running' && task.status.state === 'running');
    if (running.length !== count) throw new Error(`${running.length} are running`);
    return running;
  };
  return eventually(list, { timeoutMs: TIMEOUT_MS, what: `${count} running tasks of ${service}` });
}

/** The secret and the config as a container of `web` sees them. */
export async function filesInContainer(worker: ClusterNode, task: Task): Promise<string> {
  const container = task.status.container?.containerId ?? '';
  return (await worker.host.engine.exec(container, ['cat', '/run/secrets/password', '/settings'])).output;
}
