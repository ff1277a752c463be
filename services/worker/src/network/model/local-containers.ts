import type { IprouteHost } from '@skep/adapter-iproute';
import type { NodeNetwork } from '@skep/contracts';
import { isSwarmContainer, isPredefinedNetwork, TASK_ID_LABEL } from '@skep/objects';
import type { Clock, ContainerEngine, ContainerInspection, FilterNamespace } from '@skep/ports';
import { DUAL_GATEWAY_NETWORK, engineNetworkOf, GATEWAY_NETWORK } from './data-plane-names.ts';

/**
 * A container that runs on this node's cluster networks. A restarted container counts as a different one, because its
 * network namespace is new and empty.
 */
export interface LocalContainer {
  readonly taskId: string;
  readonly containerId: string;
  readonly pid: number;
  /** The unique identity of its network namespace. */
  readonly namespace: string;
  /** Engine network name -> IPv4 address. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Engine network name -> IPv6 address, where there is one. */
  readonly ipv6Addresses: Readonly<Record<string, string>>;
  /** Engine network name -> MAC address. Absent in files of older workers. */
  readonly macAddresses?: Readonly<Record<string, string>>;
}

export function toLocalContainer(taskId: string, inspection: ContainerInspection, namespace: string): LocalContainer {
  const { id: containerId, pid, addresses, ipv6Addresses = {}, macAddresses = {} } = inspection;
  return { taskId, containerId, pid, namespace, addresses, ipv6Addresses, macAddresses };
}

function isSameLife(a: LocalContainer, b: LocalContainer): boolean {
  return a.containerId === b.containerId && a.pid === b.pid && a.namespace === b.namespace;
}

/** Like `isSameLife`, and also with the same addresses. */
function isSame(a: LocalContainer, b: LocalContainer): boolean {
  const [known, found] = [a, b].map(({ addresses, macAddresses = {} }) =>
    [...Object.entries(addresses), ...Object.entries(macAddresses)].sort().join(),
  );
  return isSameLife(a, b) && known === found;
}

export function gatewayAddressOf(container: LocalContainer): string | undefined {
  return container.addresses[GATEWAY_NETWORK] || container.addresses[DUAL_GATEWAY_NETWORK] || undefined;
}

export function gatewayIpv6AddressOf(container: LocalContainer): string | undefined {
  return container.ipv6Addresses[DUAL_GATEWAY_NETWORK];
}

/** The container's network namespace, in the form that PacketFilter takes. */
export function namespaceOf({ pid, namespace }: LocalContainer): FilterNamespace {
  return { kind: 'process', pid, namespace };
}

export function isOnNetwork({ addresses }: LocalContainer, engineNetwork: string): boolean {
  return (addresses[engineNetwork] ?? '') !== '';
}

/** The cluster networks that a container is on. */
export function networksOf(container: LocalContainer, networks: readonly NodeNetwork[]): NodeNetwork[] {
  return networks.filter((network) => isOnNetwork(container, engineNetworkOf(network)));
}

/** The timer needs a finite duration. Waiters are really woken by changes. */
const SETTLE_CHECK_MS = 60_000;

interface Entry {
  readonly container: LocalContainer;
  /** Its tables are loaded in its namespace. */
  isProgrammed: boolean;
  hasEnded: boolean;
}

function toContainer({ container }: Entry): LocalContainer {
  return container;
}

/**
 * This node's containers, and whether their namespaces are programmed. A container's DNS queries are answered only once
 * its virtual IPs work, so that its first connection is not lost.
 */
export class LocalContainers {
  private readonly byTask = new Map<string, Entry>();
  private readonly waiting = new Set<() => void>();
  private readonly clock: Clock;
  /** The number of registrations so far. A change means that there are new containers. */
  registeredCount = 0;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /**
   * Registers a container. Returns true if it is new or has changed, as by joining a network. It then counts as not
   * programmed.
   */
  put(container: LocalContainer): boolean {
    const present = this.byTask.get(container.taskId);
    if (present !== undefined && isSame(present.container, container) && !present.hasEnded) return false;
    this.byTask.set(container.taskId, { container, isProgrammed: false, hasEnded: false });
    this.registeredCount += 1;
    this.wakeWaiters();
    return true;
  }

  /**
   * Registers the containers that still run after an agent restart. Their namespaces are still programmed, so their DNS
   * queries need not wait until the engine has been asked.
   */
  async recall(containers: readonly LocalContainer[], host: Pick<IprouteHost, 'networkNamespace'>): Promise<void> {
    await Promise.all(
      containers.map(async (container) => {
        if ((await host.networkNamespace(container.pid)) !== container.namespace) return;
        this.put(container);
        this.noteProgrammed(container);
      }),
    );
  }

  /** Forgets a task's container; returns it when it was known. */
  remove(taskId: string): LocalContainer | undefined {
    const entry = this.byTask.get(taskId);
    this.byTask.delete(taskId);
    this.wakeWaiters();
    return entry?.container;
  }

  /** Every container whose namespace is still there. */
  running(): readonly LocalContainer[] {
    return [...this.byTask.values()].filter((entry) => !entry.hasEnded).map(toContainer);
  }

  /** The containers whose virtual IPs work. */
  programmed(): readonly LocalContainer[] {
    return [...this.byTask.values()].filter((entry) => entry.isProgrammed && !entry.hasEnded).map(toContainer);
  }

  /** Notes that the virtual addresses work in its namespace. */
  noteProgrammed(container: LocalContainer): void {
    const entry = this.entryOf(container);
    if (entry === undefined) return;
    entry.isProgrammed = true;
    this.wakeWaiters();
  }

  /** Notes that the process has ended, and its namespace with it. */
  noteEnded(container: LocalContainer): void {
    const entry = this.entryOf(container);
    if (entry === undefined) return;
    entry.hasEnded = true;
    this.wakeWaiters();
  }

  /**
   * The container that has this address, once its virtual addresses work; undefined when that takes longer than
   * `timeoutMs`, or no container has the address.
   */
  async whenProgrammed(address: string, timeoutMs: number, signal: AbortSignal): Promise<LocalContainer | undefined> {
    const deadlineMs = this.clock.monotonicMs() + timeoutMs;
    for (;;) {
      const entry = this.byAddress(address);
      if (entry?.isProgrammed === true) return entry.container;
      const remainingMs = deadlineMs - this.clock.monotonicMs();
      if (remainingMs <= 0 || signal.aborted) return undefined;
      await this.nextChange(remainingMs, signal);
    }
  }

  /**
   * Waits until the task's container has its virtual addresses, has ended or is no longer known. Rejects when the
   * signal aborts.
   */
  async whenSettled(taskId: string, signal: AbortSignal): Promise<void> {
    for (;;) {
      const entry = this.byTask.get(taskId);
      if (entry === undefined || entry.hasEnded || entry.isProgrammed) return;
      signal.throwIfAborted();
      await this.nextChange(SETTLE_CHECK_MS, signal);
    }
  }

  private byAddress(address: string): Entry | undefined {
    for (const entry of this.byTask.values()) {
      if (!entry.hasEnded && Object.values(entry.container.addresses).includes(address)) return entry;
    }
    return undefined;
  }

  private entryOf(container: LocalContainer): Entry | undefined {
    const entry = this.byTask.get(container.taskId);
    return entry !== undefined && isSameLife(entry.container, container) ? entry : undefined;
  }

  private async nextChange(timeoutMs: number, signal: AbortSignal): Promise<void> {
    const woken = new AbortController();
    const wake = (): void => woken.abort();
    this.waiting.add(wake);
    await this.clock.sleep(timeoutMs, AbortSignal.any([woken.signal, signal]));
    this.waiting.delete(wake);
  }

  private wakeWaiters(): void {
    for (const wake of [...this.waiting]) wake();
  }
}

/**
 * Whether it is only on the engine's predefined networks. On `host` it shares the node's namespace, which must not be
 * programmed.
 */
function isOutside({ addresses }: ContainerInspection): boolean {
  const names = Object.keys(addresses);
  return names.length > 0 && names.every(isPredefinedNetwork);
}

/** The running task containers on cluster networks, including those started by an earlier worker process. */
export async function findRunningTasks(
  engine: Pick<ContainerEngine, 'listContainers'>,
  host: Pick<IprouteHost, 'networkNamespace'>,
  signal: AbortSignal,
): Promise<LocalContainer[]> {
  const found: LocalContainer[] = [];
  for (const inspection of await engine.listContainers({ name: TASK_ID_LABEL }, signal)) {
    const taskId = inspection.labels[TASK_ID_LABEL];
    if (inspection.status !== 'running' || taskId === undefined || isOutside(inspection)) continue;
    if (isSwarmContainer(inspection.labels)) continue;
    const namespace = await host.networkNamespace(inspection.pid);
    if (namespace !== undefined) found.push(toLocalContainer(taskId, inspection, namespace));
  }
  return found;
}
