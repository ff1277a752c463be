import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import type { AttachedProgram, BpfHost, IprouteHost, LoadedObject } from '@skep/adapter-iproute';
import { AssertionError } from '@skep/base';
import type { NetworkState } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import type { DriftKind } from '../../model/drift.ts';
import type { LocalContainers } from '../../model/local-containers.ts';
import { endedAddresses } from '../stale-connections.ts';
import { computeEntries, HOOKS, planAttachment, planEntries, SERVICES_MAP } from './accelerator-plan.ts';

const NO_PROGRAMS: ReadonlyMap<string, number> = new Map();

/** Another one after each start of the machine, which leaves no program on any container. */
const BOOT_ID = '/proc/sys/kernel/random/boot_id';

export interface AcceleratorDependencies {
  readonly host: IprouteHost;
  /** Absent: there never was an accelerator here. */
  readonly bpf?: BpfHost;
  readonly containers: LocalContainers;
  readonly logger: Logger;
  readonly onDrift: (what: DriftKind) => void;
}

export interface AcceleratorOptions {
  readonly nodeId: string;
  /** Where the worker keeps its state. */
  readonly directory: string;
  /** Directory of accelerator.c and, in a release, of what was made of it; undefined when it is disabled. */
  readonly accelerator: string | undefined;
}

export interface AcceleratorPass {
  readonly state: NetworkState;
  readonly before: NetworkState | undefined;
  readonly checksDrift: boolean;
}

/**
 * Leads connections of this node's containers to virtual addresses in the socket layer, where the kernel and the
 * machine's programs allow that. It comes on top of the containers' tables, which are complete: what it does not take
 * goes by them, and everything does when there is something that it lacks.
 */
export class Accelerator {
  private readonly parts: AcceleratorDependencies;
  private readonly options: AcceleratorOptions;
  /** In the file system of BPF. */
  private readonly pins: string;
  /** Is there while programs of ours may be on containers: they outlive the worker. */
  private readonly mark: string;
  private loaded: LoadedObject | undefined;
  private entries: ReadonlyMap<string, string> = new Map();
  /** Network namespace of each container that has the programs. */
  private accelerated = new Set<string>();
  private obstacle: string | undefined;
  private hasSaid = false;

  constructor(parts: AcceleratorDependencies, options: AcceleratorOptions) {
    this.parts = parts;
    this.options = options;
    this.pins = `/sys/fs/bpf/skep-${options.nodeId}`;
    this.mark = `${options.directory}/accelerated`;
  }

  /** Why connections go by nftables alone although the accelerator is enabled, in a sentence. */
  get problem(): string | undefined {
    return this.obstacle;
  }

  /**
   * Follows the containers' tables to a state. Rejects only when containers could be led by what is out of date: then
   * the kernel does not carry the state.
   */
  async reconcile(pass: AcceleratorPass, signal: AbortSignal): Promise<void> {
    const { bpf } = this.parts;
    const source = this.options.accelerator;
    if (bpf === undefined || source === undefined) return await this.removeAll(signal);
    // What was missing may be there at a later look.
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
      this.note(error instanceof Error ? error.message : String(error));
    }
  }

  /** Leaves containers with their tables alone. */
  async removeAll(signal: AbortSignal): Promise<void> {
    const { bpf } = this.parts;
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
    for (const { pid, containerId, namespace } of this.parts.containers.running()) {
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
      if (planEntries(map, this.entries, found).length > 0) this.parts.onDrift('accelerator');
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
    const running = this.parts.containers.running();
    if (!checksDrift && running.every(({ namespace }) => this.accelerated.has(namespace))) return;
    const attached = await bpf.attached(signal);
    const groups = await this.controlGroups(bpf);
    for (const [group, namespace] of groups) {
      const hasChanged = await this.attach(bpf, group, attached, programs, signal);
      if (hasChanged && this.accelerated.has(namespace)) this.parts.onDrift('accelerator');
    }
    // Containers that have left the cluster's networks, and run on.
    const own = new Set(programs.values());
    const left = attached.filter(({ id, controlGroup }) => own.has(id) && !groups.has(controlGroup));
    for (const group of new Set(left.map(({ controlGroup }) => controlGroup))) {
      await this.attach(bpf, group, attached, NO_PROGRAMS, signal);
    }
    this.accelerated = new Set(running.map(({ namespace }) => namespace));
  }

  /** True when something was to do. A container that ends meanwhile takes its programs along. */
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

  /** Nothing tracks these connections that could be forgotten, as with nftables: their sockets are ended instead. */
  private async resetEnded({ state, before }: AcceleratorPass, signal: AbortSignal): Promise<void> {
    if (before === undefined || before === state) return;
    for (const container of this.parts.containers.running()) {
      const ended = endedAddresses(container, before, state).filter((address) => !address.includes(':'));
      if (ended.length > 0) await this.parts.host.resetConnections(container.pid, ended, signal);
    }
  }

  /** Says it once. */
  private note(problem: string | undefined): void {
    const { logger, containers } = this.parts;
    const isNews = !this.hasSaid || problem !== this.obstacle;
    this.hasSaid = true;
    this.obstacle = problem;
    if (!isNews) return;
    if (problem === undefined) logger.info('network.accelerated', { containers: containers.running().length });
    else logger.warn('network.accelerator-unavailable', { problem, instead: 'nftables' });
  }
}
