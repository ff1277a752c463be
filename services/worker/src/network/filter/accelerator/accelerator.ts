import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import type { AttachedProgram, BpfHost, IprouteHost, LoadedObject } from '@skep/adapter-iproute';
import { AssertionError, messageOf } from '@skep/base';
import type { NetworkState } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import type { DriftKind } from '../../model/drift.ts';
import type { LocalContainers } from '../../model/local-containers.ts';
import { endedAddresses } from '../stale-connections.ts';
import { computeEntries, HOOKS, planAttachment, planEntries, SERVICES_MAP } from './accelerator-plan.ts';

const NO_PROGRAMS: ReadonlyMap<string, number> = new Map();

/** Changes on every boot, after which no container has a program attached. */
const BOOT_ID = '/proc/sys/kernel/random/boot_id';

export interface AcceleratorDependencies {
  readonly host: IprouteHost;
  /** Absent if this node has never had an accelerator. */
  readonly bpf?: BpfHost;
  readonly containers: LocalContainers;
  readonly logger: Logger;
  readonly onDrift: (what: DriftKind) => void;
}

export interface AcceleratorOptions {
  readonly nodeId: string;
  /** Where the worker keeps its state. */
  readonly directory: string;
  /** The directory with accelerator.c and, in a release, its compiled object. Undefined if disabled. */
  readonly accelerator: string | undefined;
}

export interface AcceleratorPass {
  readonly state: NetworkState;
  readonly before: NetworkState | undefined;
  readonly checksDrift: boolean;
}

/**
 * Translates virtual IPs in the socket layer for this node's containers, if the kernel and the installed tools allow
 * it. It is only an optimisation on top of the containers' nftables rules, which handle every connection that it does
 * not, and all of them if it cannot run.
 */
export class Accelerator {
  private readonly dependencies: AcceleratorDependencies;
  private readonly options: AcceleratorOptions;
  /** The directory of the pinned objects in the BPF file system. */
  private readonly pins: string;
  /** A marker file that exists while Skep's programs may be attached to containers, since they outlive the worker. */
  private readonly mark: string;
  private loaded: LoadedObject | undefined;
  private entries: ReadonlyMap<string, string> = new Map();
  /** Network namespace of each container that has the programs. */
  private accelerated = new Set<string>();
  private obstacle: string | undefined;
  private hasLogged = false;

  constructor(dependencies: AcceleratorDependencies, options: AcceleratorOptions) {
    this.dependencies = dependencies;
    this.options = options;
    this.pins = `/sys/fs/bpf/skep-${options.nodeId}`;
    this.mark = `${options.directory}/accelerated`;
  }

  /** A sentence that says why the accelerator is not running although it is enabled. */
  get problem(): string | undefined {
    return this.obstacle;
  }

  /**
   * Applies a state, after the containers' tables have it. On failure it removes the programs and falls back to
   * nftables. It rejects only if that fails too, because containers might then use stale backends.
   */
  async reconcile(pass: AcceleratorPass, signal: AbortSignal): Promise<void> {
    const { bpf } = this.dependencies;
    const source = this.options.accelerator;
    if (bpf === undefined || source === undefined) return await this.removeAll(signal);
    // After a failure, retry only on drift checks, in case the missing piece was installed.
    if (this.obstacle !== undefined && !pass.checksDrift) return;
    try {
      this.loaded ??= await this.load(bpf, source, signal);
      await this.reconcileEntries(bpf, this.loaded, pass, signal);
      await this.reconcileContainers(bpf, this.loaded, pass.checksDrift, signal);
      await this.resetEnded(pass, signal);
      this.note(undefined);
    } catch (error) {
      if (error instanceof AssertionError || signal.aborted) throw error;
      await this.removeAll(signal);
      this.note(messageOf(error));
    }
  }

  /** Detaches and unloads the programs, leaving containers with only their nftables rules. */
  async removeAll(signal: AbortSignal): Promise<void> {
    const { bpf } = this.dependencies;
    if (bpf === undefined || !(await this.mayBeAttached())) return;
    const attached = await bpf.attached(signal);
    for (const group of (await this.controlGroups(bpf)).keys()) {
      await this.attach(bpf, group, attached, NO_PROGRAMS, signal);
    }
    await bpf.unload(this.pins);
    await rm(this.mark, { force: true });
    this.loaded = undefined;
    this.entries = new Map();
    this.accelerated.clear();
  }

  private async mayBeAttached(): Promise<boolean> {
    return existsSync(this.mark) && (await readFile(this.mark, 'utf8')) === (await readFile(BOOT_ID, 'utf8'));
  }

  /** Cgroup of each running container -> its network namespace. */
  private async controlGroups(bpf: BpfHost): Promise<Map<string, string>> {
    const groups = new Map<string, string>();
    for (const { pid, containerId, namespace } of this.dependencies.containers.running()) {
      const group = await bpf.controlGroup(pid, containerId);
      if (group !== undefined) groups.set(group, namespace);
    }
    return groups;
  }

  private async load(bpf: BpfHost, source: string, signal: AbortSignal): Promise<LoadedObject> {
    let object = `${source}/accelerator.o`;
    if (!existsSync(object)) {
      object = `${this.options.directory}/accelerator.o`;
      await bpf.compile(`${source}/compile.sh`, object, signal);
    }
    const names = { programs: [...HOOKS.keys()], maps: [SERVICES_MAP] };
    const loaded = await bpf.load(object, this.pins, names, signal);
    await writeFile(this.mark, await readFile(BOOT_ID, 'utf8'));
    return loaded;
  }

  private async reconcileEntries(
    bpf: BpfHost,
    { maps }: LoadedObject,
    { state, checksDrift }: AcceleratorPass,
    signal: AbortSignal,
  ): Promise<void> {
    const map = maps.get(SERVICES_MAP) ?? 0;
    if (checksDrift) {
      const found = await bpf.entries(map, signal);
      if (planEntries(map, this.entries, found).length > 0) this.dependencies.onDrift('accelerator');
      this.entries = found;
    }
    const wanted = computeEntries(state, this.options.nodeId);
    await bpf.batch(planEntries(map, wanted, this.entries), signal);
    this.entries = wanted;
  }

  private async reconcileContainers(
    bpf: BpfHost,
    { programs }: LoadedObject,
    checksDrift: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const running = this.dependencies.containers.running();
    if (!checksDrift && running.every(({ namespace }) => this.accelerated.has(namespace))) return;
    const attached = await bpf.attached(signal);
    const groups = await this.controlGroups(bpf);
    for (const [group, namespace] of groups) {
      const hasChanged = await this.attach(bpf, group, attached, programs, signal);
      if (hasChanged && this.accelerated.has(namespace)) this.dependencies.onDrift('accelerator');
    }
    // Detach from containers that have left the cluster's networks but still run.
    const own = new Set(programs.values());
    const left = attached.filter(({ id, controlGroup }) => own.has(id) && !groups.has(controlGroup));
    for (const group of new Set(left.map(({ controlGroup }) => controlGroup))) {
      await this.attach(bpf, group, attached, NO_PROGRAMS, signal);
    }
    this.accelerated = new Set(running.map(({ namespace }) => namespace));
  }

  /** Returns whether anything had to change. Errors are ignored if the container has ended in the meantime. */
  private async attach(
    bpf: BpfHost,
    controlGroup: string,
    attached: readonly AttachedProgram[],
    programs: ReadonlyMap<string, number>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const commands = planAttachment(controlGroup, attached, programs);
    try {
      await bpf.batch(commands, signal);
    } catch (error) {
      if (existsSync(controlGroup)) throw error;
    }
    return commands.length > 0;
  }

  /** Resets sockets connected to ended backends. Unlike with nftables, there is no conntrack entry to delete. */
  private async resetEnded({ state, before }: AcceleratorPass, signal: AbortSignal): Promise<void> {
    if (before === undefined || before === state) return;
    for (const container of this.dependencies.containers.running()) {
      const ended = endedAddresses(container, before, state).filter((address) => !address.includes(':'));
      if (ended.length > 0) await this.dependencies.host.resetConnections(container.pid, ended, signal);
    }
  }

  /** Records the current problem, and logs only when it changes. */
  private note(problem: string | undefined): void {
    const { logger, containers } = this.dependencies;
    const isChanged = !this.hasLogged || problem !== this.obstacle;
    this.hasLogged = true;
    this.obstacle = problem;
    if (!isChanged) return;
    if (problem === undefined) logger.info('network.accelerated', { containers: containers.running().length });
    else logger.warn('network.accelerator-unavailable', { problem, instead: 'nftables' });
  }
}
