import { hostname } from 'node:os';
import { RpcServer } from '@skep/adapter-grpc';
import { ProcessCommandRunner } from '@skep/adapter-iproute';
import { type FormerNode, LOCKED_MESSAGE, type NodeState } from '@skep/adapter-state-dir';
import { systemAddresses, systemNetworks } from '@skep/adapter-system';
import type { LocalNodeMethods, PlannedStop } from '@skep/contracts';
import { toReservedRanges } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { Membership } from '../cluster/identity/membership.ts';
import { clearMachine } from './clear-machine.ts';
import { createLocalNodeHandlers } from '../cluster/local-node/local-node-handlers.ts';
import { MachineSetup } from '../cluster/local-node/machine-setup.ts';
import { LocalManager } from '../cluster/manager-process/local-manager.ts';
import { ManagerControl } from '../cluster/manager-process/manager-control.ts';
import type { NodeNames } from '../network/dns/node-names.ts';
import { AssignmentFile } from '../tasks/assignment-file.ts';
import {
  ASSIGNMENT_FILE,
  createNetworkAgent,
  createProxy,
  createTaskFiles,
  createVolumeMounts,
} from './node/machine-resources.ts';
import type { WorkerNodeDependencies } from './node/node-context.ts';
import { WorkerNode } from './node/worker-node.ts';

/** Time for local calls to finish when the process ends. */
const STOP_GRACE_MS = 1_000;
/** The pause between attempts to clean up after a former node. They usually fail because the engine is starting. */
const CLEAR_RETRY_MS = 5_000;
/** Between requests for the node's key while the manager is locked. */
const UNLOCK_POLL_MS = 1_000;

export interface WorkerProcessDependencies extends WorkerNodeDependencies {
  readonly tokens: ConstructorParameters<typeof Membership>[0]['tokens'];
  /** The DNS server. It is already answering if the machine was in a cluster when the process started. */
  readonly names: NodeNames;
}

/** The node that this process runs, and the controller that stops it. */
interface RunningNode {
  /** Absent until the machine first has an identity. */
  readonly worker?: WorkerNode;
  readonly end: AbortController;
  readonly running: Promise<void>;
}

/**
 * The worker process: waits on its socket until the machine has an identity, then runs the node. Ending it leaves
 * containers and data plane as they are.
 */
export class WorkerProcess {
  private readonly membership: Membership;
  private readonly parts: WorkerProcessDependencies;
  /** The DNS server from main.ts, until the first network agent takes it over. Later agents create their own. */
  private names: NodeNames | undefined;
  private readonly server: RpcServer;
  private readonly stopping = new AbortController();
  private readonly ended = Promise.withResolvers<void>();
  private node: RunningNode = { end: new AbortController(), running: Promise.resolve() };

  constructor(parts: WorkerProcessDependencies) {
    this.parts = parts;
    this.names = parts.names;
    const { state, signer, tokens, settings, logger } = parts;
    this.membership = new Membership({
      state,
      signer,
      tokens,
      hostname: settings.hostname || hostname(),
      advertiseAddress: settings.advertiseAddress,
      localAddresses: systemAddresses,
      machineNetworks: systemNetworks,
      onMember: (member) => this.runNode(member),
      onManagers: (addresses) => this.node.worker?.setManagers(addresses),
      leaveAsManager: (force) => this.leaveAsManager(force),
      clearMachine: (former) => this.clearMachine(former),
    });
    const manager = new LocalManager(settings.managerSocketPath);
    state.borrowKeyFrom(() => manager.nodeKey(this.stopping.signal));
    const setup = new MachineSetup({
      control: new ManagerControl(settings.managerProcess, new ProcessCommandRunner()),
      manager,
      engine: parts.engine,
      clock: parts.clock,
      signal: this.stopping.signal,
    });
    const handlers = createLocalNodeHandlers(this.membership, setup);
    this.server = new RpcServer({ logger });
    // Whoever may open the socket is trusted: it is root's alone.
    this.server.addService<LocalNodeMethods>('LocalNode', handlers, () => undefined);
    this.ended.promise.catch(() => undefined);
  }

  /** Runs until `end` is called. Rejects when the node can't go on. */
  async run(): Promise<void> {
    await this.server.listenUnix(this.parts.settings.socketPath);
    const resuming = this.resume().catch((error: unknown) => this.ended.reject(error));
    try {
      await this.ended.promise;
    } finally {
      this.stopping.abort();
      await this.server.stop(STOP_GRACE_MS);
      await resuming;
      await this.node.running;
    }
  }

  /** What is wrong with the node; empty when nothing is, or the machine is no node. */
  get health(): string {
    if (this.membership.locked !== undefined) return LOCKED_MESSAGE;
    return this.node.end.signal.aborted ? '' : (this.node.worker?.problems.join(' ') ?? '');
  }

  /** Tells the cluster that the process is about to end. Resolves when it may. */
  async announceStop(stop: PlannedStop): Promise<void> {
    if (!this.node.end.signal.aborted) await this.node.worker?.stops?.announce(stop, this.stopping.signal);
  }

  /** Makes `run` come to its end. */
  end(): void {
    this.ended.resolve();
  }

  /** Finishes any cleanup after a former node, waits until the manager is unlocked, and starts the saved node. */
  private async resume(): Promise<void> {
    const { state, settings, clock, logger } = this.parts;
    while ((await state.loadFormerNode()) !== undefined) {
      try {
        await this.membership.clearFormer();
      } catch (error) {
        if (!this.stopping.signal.aborted) logger.warn('former-node-not-cleared', { error: String(error) });
        await clock.sleep(CLEAR_RETRY_MS, this.stopping.signal);
      }
      if (this.stopping.signal.aborted) return;
    }
    let isMember = await this.membership.resume();
    if (this.membership.locked !== undefined) logger.warn('waiting-for-unlock', { remedy: LOCKED_MESSAGE });
    while (this.membership.locked !== undefined) {
      await clock.sleep(UNLOCK_POLL_MS, this.stopping.signal);
      if (this.stopping.signal.aborted) return;
      isMember = await this.membership.resume();
    }
    if (!isMember) logger.info('waiting-for-join', { socket: settings.socketPath });
  }

  private runNode(member: NodeState): void {
    const end = new AbortController();
    const names = this.takeNames();
    // A machine learns its cluster's ranges when it joins, which may be after the start of the process.
    const areNamesUsable = names?.ranges.whole === toReservedRanges(member.settings.reservedRange).whole;
    const worker = new WorkerNode(this.parts, member, areNamesUsable ? names : undefined);
    const running = worker
      .run(AbortSignal.any([this.stopping.signal, end.signal]))
      .catch((error: unknown) => this.ended.reject(error));
    this.node = { worker, end, running };
  }

  private takeNames(): NodeNames | undefined {
    const { names } = this;
    this.names = undefined;
    return names;
  }

  private async leaveAsManager(force: boolean): Promise<void> {
    const manager = new LocalManager(this.parts.settings.managerSocketPath);
    if (await manager.answers(this.stopping.signal)) return await manager.leave(force);
    if (force) return;
    throw new RpcError(
      'failed-precondition',
      `Cannot leave: this machine is a manager, and no manager process answers on ${manager.socketPath}. ` +
        'Demote the node first, or use --force.',
    );
  }

  private async clearMachine({ nodeId }: FormerNode): Promise<void> {
    const { state, engine, metrics, logger } = this.parts;
    this.node.end.abort();
    await this.node.running;
    metrics.followTasks(() => new Map());
    metrics.followHealth(
      () => undefined,
      () => 0,
    );
    const tasks = await new AssignmentFile(`${state.workerPath}/${ASSIGNMENT_FILE}`).load();
    const cleared = new AbortController();
    const proxy = createProxy(this.parts, { signal: AbortSignal.any([cleared.signal, this.stopping.signal]) });
    const network = createNetworkAgent({ ...this.parts, proxy }, { nodeAddress: '', nodeId }, this.takeNames());
    const files = createTaskFiles(this.parts, nodeId);
    const { volumes } = createVolumeMounts(this.parts);
    await clearMachine({ engine, network, files, volumes, tasks, logger }, nodeId, this.stopping.signal).finally(() =>
      cleared.abort(),
    );
  }
}
