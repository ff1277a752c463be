import { existsSync } from 'node:fs';
import { connect as connectSocket } from 'node:net';
import path from 'node:path';
import type { RpcChannel } from '@skep/adapter-grpc';
import type {
  ArchiveSettingsMethods,
  AuditMethods,
  BackupsMethods,
  ControlMethods,
  DashboardMethods,
  DockerApiMethods,
  EnginesMethods,
  GetLocalStatusResponse,
  ImagesMethods,
  LocalNodeMethods,
  LogsMethods,
  NotificationsMethods,
  ProblemsMethods,
  ProxyMethods,
  RecoveryMethods,
  StackBackupsMethods,
  UpgradesMethods,
  StacksMethods,
  StaleRead,
  TrafficMethods,
  UsageMethods,
  UsersMethods,
  VolumeOperationsMethods,
  VolumePinsMethods,
} from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { CliError, failedWith } from '../cli/cli-error.ts';
import type { ChosenContext } from '../context/context-store.ts';
import type { KeptLogins } from '../ssh/kept-logins.ts';
import type { Failover } from './failover.ts';
import { adviceWithoutManager } from './absent-manager.ts';
import { withStaleReads } from './stale-reads.ts';

export const MANAGER_SOCKET = '/run/skep/manager.sock';
export const WORKER_SOCKET = '/run/skep/worker.sock';

/** Asking for the node's role only improves an error message, so it must not hold that up. */
const ROLE_DEADLINE_MS = 2_000;
/** How a worker process, or the idle manager process beside it, refuses a call that needs a manager. */
const NOT_SERVED = ['unimplemented', 'failed-precondition', 'unavailable'];

/** The manager (or, for `join`, the worker) that a command talks to. */
export interface Connection {
  /** As given: unix:///run/skep/manager.sock. */
  readonly address: string;
  readonly control: RpcClient<ControlMethods>;
  readonly stacks: RpcClient<StacksMethods>;
  readonly localNode: RpcClient<LocalNodeMethods>;
  readonly recovery: RpcClient<RecoveryMethods>;
  readonly images: RpcClient<ImagesMethods>;
  readonly logs: RpcClient<LogsMethods>;
  readonly traffic: RpcClient<TrafficMethods>;
  readonly usage: RpcClient<UsageMethods>;
  readonly archiveSettings: RpcClient<ArchiveSettingsMethods>;
  readonly volumePins: RpcClient<VolumePinsMethods>;
  readonly volumeOperations: RpcClient<VolumeOperationsMethods>;
  readonly backups: RpcClient<BackupsMethods>;
  readonly stackBackups: RpcClient<StackBackupsMethods>;
  readonly upgrades: RpcClient<UpgradesMethods>;
  readonly proxy: RpcClient<ProxyMethods>;
  readonly problems: RpcClient<ProblemsMethods>;
  readonly notifications: RpcClient<NotificationsMethods>;
  readonly users: RpcClient<UsersMethods>;
  readonly dashboard: RpcClient<DashboardMethods>;
  readonly audit: RpcClient<AuditMethods>;
  readonly engines: RpcClient<EnginesMethods>;
  readonly dockerApi: RpcClient<DockerApiMethods>;
}

/** A manager's address and read consistency. */
export interface ManagerEndpoint {
  readonly address: string;
  /** Present when the address is that of a context, as in context://prod. */
  readonly context?: ChosenContext;
  /** Present if stale reads are acceptable. Called for each stale answer. */
  readonly onStaleRead?: (read: StaleRead) => void;
  /** Called with the reason when connecting takes long. */
  readonly onWait?: (line: string) => void;
  /** The SSH logins to reuse, for a command that connects many times. */
  readonly kept?: KeptLogins;
}

/** The socket of the other process on the machine, where both have their usual names in one directory. */
export function siblingSocket(address: string, name: 'manager' | 'worker'): string | undefined {
  const sibling = path.join(path.dirname(socketPathOf(address)), `${name}.sock`);
  return sibling !== socketPathOf(address) && existsSync(sibling) ? `unix://${sibling}` : undefined;
}

/** Runs `use` with a connection, and always closes it. Throws CliError `unreachable` if it cannot connect. */
export async function withConnection<T>(
  to: string | ManagerEndpoint,
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  const endpoint: ManagerEndpoint = typeof to === 'string' ? { address: to } : to;
  const { address, context, kept, onWait } = endpoint;
  const ssh = { socketPath: MANAGER_SOCKET, kept, onWait };
  if (context !== undefined) {
    const stored = context.store.read(context.name);
    const isStale = endpoint.onStaleRead !== undefined;
    const isSsh = 'transport' in stored;
    const { Failover } = await import('./failover.ts');
    const reached = isSsh
      ? await (await import('../context/ssh-context.ts')).reachSshContext(context, stored, isStale, ssh)
      : await (await import('../context/context-channel.ts')).reachTlsContext(context, stored, isStale, onWait);
    const failover = new Failover(reached, onWait);
    // No failover: stale reads are of one manager's state, and a command with kept logins reconnects by itself, because
    // it restarts managers.
    if (isStale || kept !== undefined) failover.pin();
    const named = isSsh ? { ...endpoint, address: reached.first.address } : endpoint;
    return withChannel(reached.first.channel, named, use, failover).finally(() => failover.close());
  }
  if (address.startsWith('ssh:')) {
    const { reachSshHost } = await import('./ssh-channel.ts');
    const host = await reachSshHost(address, ssh);
    return withChannel(host.channel, endpoint, use).finally(() => host.close());
  }
  const socketPath = socketPathOf(address);
  const { callsSocketBeside, LocalChannel } = await import('@skep/adapter-grpc/local');
  // The calls socket is missing if only the gRPC socket is forwarded or mounted.
  const takesCalls = (await connectRefusal(callsSocketBeside(socketPath))) === undefined;
  if (takesCalls) return withChannel(new LocalChannel(socketPath), endpoint, use);
  const refusal = await connectRefusal(socketPath);
  if (refusal === undefined) return withSocket(socketPath, endpoint, use);
  const worker = siblingSocket(address, 'worker');
  const status =
    worker !== undefined && (await isListening(worker))
      ? await withSocket(socketPathOf(worker), { address: worker }, ({ localNode }) => localStatus(localNode))
      : undefined;
  const advice = refusal === DENIED ? SUDO_HINT : await adviceWithoutManager(socketPath, status);
  throw new CliError('unreachable', adviceOnWorker(status) ?? `Cannot reach ${address}: ${refusal}. ${advice}`);
}

function localStatus(localNode: Connection['localNode']): Promise<GetLocalStatusResponse | undefined> {
  return localNode.getLocalStatus({}, { deadlineMs: ROLE_DEADLINE_MS }).catch(() => undefined);
}

/** What to do instead when this node is a worker; undefined when it is not, or does not say. */
function adviceOnWorker(status: GetLocalStatusResponse | undefined): string | undefined {
  if (status?.role !== 'worker') return undefined;
  const host = status.managerAddress?.replace(/:\d+$/, '') || undefined;
  const where = host === undefined ? 'a manager' : `a manager, such as ${host}`;
  return (
    `This node is a worker, not a manager. Run the command on ${where}, ` +
    `or use "swarmctl --host ssh://root@${host ?? 'MANAGER'}".`
  );
}

/** Whether the manager is on another machine. */
export function isRemote(address: string): boolean {
  return /^(ssh|context):/.test(address);
}

async function withSocket<T>(
  socketPath: string,
  endpoint: ManagerEndpoint,
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  const grpc = await import('@skep/adapter-grpc');
  return withChannel(new grpc.RpcChannel({ address: `unix://${socketPath}`, keepConnected: false }), endpoint, use);
}

async function withChannel<T>(
  channel: Pick<RpcChannel, 'client' | 'close'>,
  { address, context, onStaleRead }: ManagerEndpoint,
  use: (connection: Connection) => Promise<T>,
  failover?: Failover,
): Promise<T> {
  const cluster = (await import('./version-check.ts')).withVersionCheck(failover ?? channel);
  const localNode = channel.client<LocalNodeMethods>('LocalNode');
  const usage = { needsManager: false };
  try {
    const control = cluster.client<ControlMethods>('Control');
    return await use({
      address,
      get control() {
        usage.needsManager = true;
        return onStaleRead === undefined ? control : withStaleReads(control, onStaleRead);
      },
      // Calls of `localNode` and `recovery` are meant for one machine, so they must not fail over.
      get localNode() {
        failover?.pin();
        return localNode;
      },
      get recovery() {
        failover?.pin();
        return channel.client<RecoveryMethods>('Recovery');
      },
      images: cluster.client<ImagesMethods>('Images'),
      logs: cluster.client<LogsMethods>('Logs'),
      traffic: cluster.client<TrafficMethods>('Traffic'),
      usage: cluster.client<UsageMethods>('Usage'),
      volumePins: cluster.client<VolumePinsMethods>('VolumePins'),
      stacks: cluster.client<StacksMethods>('Stacks'),
      volumeOperations: cluster.client<VolumeOperationsMethods>('VolumeOperations'),
      backups: cluster.client<BackupsMethods>('Backups'),
      stackBackups: cluster.client<StackBackupsMethods>('StackBackups'),
      upgrades: cluster.client<UpgradesMethods>('Upgrades'),
      problems: cluster.client<ProblemsMethods>('Problems'),
      notifications: cluster.client<NotificationsMethods>('Notifications'),
      proxy: cluster.client<ProxyMethods>('Proxy'),
      archiveSettings: cluster.client<ArchiveSettingsMethods>('ArchiveSettings'),
      users: cluster.client<UsersMethods>('Users'),
      dashboard: cluster.client<DashboardMethods>('Dashboard'),
      audit: cluster.client<AuditMethods>('Audit'),
      engines: cluster.client<EnginesMethods>('Engines'),
      dockerApi: cluster.client<DockerApiMethods>('DockerApi'),
    });
  } catch (error) {
    const isRefused = usage.needsManager && NOT_SERVED.some((code) => failedWith(error, code));
    const advice = isRefused && context === undefined ? adviceOnWorker(await localStatus(localNode)) : undefined;
    throw advice === undefined ? error : new CliError('failed', advice, { cause: error });
  } finally {
    channel.close();
  }
}

function socketPathOf(address: string): string {
  if (address.startsWith('unix:///')) return address.slice('unix://'.length);
  throw new CliError(
    'usage',
    `Invalid value "${address}" for --host. ` +
      `Expected unix:///path for a manager's socket, or ssh://USER@HOST for a remote manager.`,
  );
}

/** Whether a process listens on a local socket. */
export async function isListening(address: string): Promise<boolean> {
  return (await connectRefusal(socketPathOf(address))) === undefined;
}

const DENIED = 'permission denied';
const SUDO_HINT = 'Only root can use this socket, so run swarmctl with sudo.';

/**
 * Why a socket cannot be connected to, or undefined if a process listens. This is checked before gRPC connects, because
 * gRPC would retry for a while, and its error is less clear.
 */
function connectRefusal(socketPath: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connectSocket(socketPath);
    socket.once('connect', () => {
      socket.destroy();
      resolve(undefined);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => {
      socket.destroy();
      resolve(describeRefusal(error));
    });
  });
}

function describeRefusal(error: NodeJS.ErrnoException): string {
  switch (error.code ?? '') {
    case 'ENOENT':
      return 'the socket does not exist';
    case 'ECONNREFUSED':
      return 'nothing is listening on the socket';
    case 'EACCES':
    case 'EPERM':
      return DENIED;
    default:
      return error.message;
  }
}
