import type { NetworkState, Task } from '@skep/contracts';
import type { ContainerInspection } from '@skep/ports';
import { hasBackend } from './departures.ts';
import { readHostResolvConf } from './dns/container-names.ts';
import { encryptedNetworks } from './encryption/tunnel-plan.ts';
import { staleOfEnded } from './filter/stale-connections.ts';
import { whenListening, whenAcceptQueuesEmpty } from './filter/waiting-connections.ts';
import { nameOfNetwork } from './model/data-plane-names.ts';
import { hasReached } from './model/encryption-stage.ts';
import { dualGateway, formerNeighbour, plainGateway } from './model/gateways.ts';
import { toLocalContainer } from './model/local-containers.ts';
import { NetworkAgentError } from './model/network-agent-error.ts';
import type { TaskNetworking } from './model/network-agent.ts';
import { containerNetworks, nameserverFor, namingOf, locateTask, taskResolvConf } from './model/task-networking.ts';
import type { NetworkParts } from './network-parts.ts';
import type { NetworkReconciler } from './network-reconciler.ts';

/** Connects a task's container to its networks, and disconnects it. `NetworkAgent` documents the methods. */
export class TaskNetworks {
  private readonly parts: NetworkParts;
  private readonly reconciler: NetworkReconciler;

  constructor(parts: NetworkParts, reconciler: NetworkReconciler) {
    this.parts = parts;
    this.reconciler = reconciler;
  }

  async prepareTask(task: Task, signal: AbortSignal): Promise<TaskNetworking> {
    this.refuse(task);
    let placement = locateTask(task, this.reconciler.applied);
    const networkIds = task.networks.map(({ networkId }) => networkId);
    const isHeldUp = (): boolean =>
      !this.reconciler.hasStructure || networkIds.some((id) => this.reconciler.failureOf(id) !== undefined);
    while (placement.kind === 'waiting' || isHeldUp()) {
      // The runner shows it as the task's error, and tries again.
      const [problem] = this.reconciler.problems.lasting(networkIds);
      if (problem !== undefined) throw new NetworkAgentError('incomplete', problem);
      if (signal.aborted) {
        const missing = placement.kind === 'waiting' ? placement.missing : 'the gateway network';
        const message = `Task ${task.id} cannot be created: this node is still waiting for ${missing}.`;
        throw new NetworkAgentError('not-ready', message);
      }
      await this.reconciler.passes.next(signal);
      this.refuse(task);
      placement = locateTask(task, this.reconciler.applied);
    }
    const gateway = placement.hasIpv6 ? dualGateway(this.parts.ranges) : plainGateway(this.parts.ranges);
    const own = task.spec.container.dns;
    const host = await readHostResolvConf();
    const nameserver = nameserverFor(placement, gateway.address);
    const conf = taskResolvConf(own, nameserver, host);
    this.parts.names.addNaming(namingOf(task.id, own, host));
    const resolvConf = await this.parts.resolvConfs.write(task.id, conf);
    return { networks: containerNetworks(task, placement, gateway.network), resolvConf, nameserver };
  }

  private refuse(task: Task): void {
    refuseImpossible(task, this.reconciler.desired, {
      hasIpv6: this.parts.host.hasIpv6,
      encryptionProblem: this.parts.encryption.problem,
      isolationProblem: this.parts.hostPlane.isolationProblem,
    });
  }

  async taskStarted(task: Task, container: ContainerInspection, signal: AbortSignal): Promise<void> {
    const namespace = await this.parts.host.networkNamespace(container.pid);
    // The container has already ended. There is nothing to program, and its task runner will report the exit.
    if (namespace === undefined) return;
    const { dns } = task.spec.container;
    if (!this.parts.names.hasNaming(task.id))
      this.parts.names.addNaming(namingOf(task.id, dns, await readHostResolvConf()));
    await this.parts.host.runIpBatch(formerNeighbour(container.addresses, this.reconciler.desired), signal);
    this.reconciler.restoreBackend(task.id);
    if (this.parts.containers.put(toLocalContainer(task.id, container, namespace))) this.reconciler.passes.request();
    this.parts.proxy?.wake();
    await this.parts.containers.whenSettled(task.id, signal);
    // Proxies send requests as soon as the task is reported to run.
    const isRouted = this.reconciler.desired?.routing?.ports.some(({ taskId }) => taskId === task.id) === true;
    if (isRouted) await this.parts.paths.reconcile(false, signal);
    const isPublished = this.reconciler.desired?.ports.some(({ serviceId }) => serviceId === task.serviceId);
    if (isPublished || isRouted || container.exposedPorts)
      await whenListening(this.parts.host, this.parts.clock, container, signal);
  }

  settle(taskId: string, { pid }: ContainerInspection, signal: AbortSignal): Promise<void> {
    this.reconciler.removeBackend(taskId);
    // Until the first pass after a restart, the kernel has the previous process's tables, which may include the task.
    const isBackend = (): boolean =>
      this.reconciler.applied === undefined || hasBackend(this.reconciler.applied, taskId);
    return whenAcceptQueuesEmpty(this.parts.host, this.parts.clock, { pid, isBackend }, signal);
  }

  taskStopped(taskId: string): void {
    const container = this.parts.containers.remove(taskId);
    this.parts.names.removeNaming(taskId);
    if (container !== undefined) this.reconciler.removeBackend(taskId, staleOfEnded(container));
    // Last, because it can fail.
    this.parts.resolvConfs.remove(taskId);
  }
}

/** The network features that this node lacks. */
interface NodeLimits {
  readonly hasIpv6: boolean;
  /** Why it can't encrypt, in one sentence; undefined when it can. */
  readonly encryptionProblem: string | undefined;
  /** Why it can't isolate networks from each other, with the remedy; undefined when it can. */
  readonly isolationProblem: string | undefined;
}

/** Throws if a task's networks need a feature that this node lacks, instead of running it degraded or unencrypted. */
function refuseImpossible(task: Task, state: NetworkState | undefined, limits: NodeLimits): void {
  const cannot = `Task ${task.id} cannot be created`;
  if (limits.isolationProblem !== undefined) {
    throw new NetworkAgentError('no-isolation', `${cannot}. ${limits.isolationProblem}`);
  }
  if (!limits.hasIpv6 && task.networks.some(({ ipv6Address }) => ipv6Address !== undefined)) {
    const message = `${cannot}: its network uses IPv6, which the kernel of this node does not support.`;
    throw new NetworkAgentError('no-ipv6', message);
  }
  if (limits.encryptionProblem === undefined) return;
  if (hasReached(state, 'sending')) {
    const message = `${cannot}: the cluster encrypts all traffic between nodes. ${limits.encryptionProblem}`;
    throw new NetworkAgentError('no-encryption', message);
  }
  const ids = new Set(task.networks.map(({ networkId }) => networkId));
  const network = encryptedNetworks(state).find(({ networkId }) => ids.has(networkId));
  if (network === undefined) return;
  const message = `${cannot}: its network "${nameOfNetwork(network)}" is encrypted. ${limits.encryptionProblem}`;
  throw new NetworkAgentError('no-encryption', message);
}
