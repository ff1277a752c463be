import type { ContainerUsage } from '@skep/ports';
import type { ContainerJson } from '../api/engine-json.ts';
import { findUsageFiles, readUsageFiles, type UsageFiles } from './usage-files.ts';

/**
 * The cache is cleared at this size, since containers that others remove stay in it. Each entry costs an inspection.
 */
const CONTAINERS_MAX = 10_000;

export interface ContainerMeterDependencies {
  readonly inspect: (id: string, signal: AbortSignal) => Promise<ContainerJson | undefined>;
  readonly askEngine: (id: string, signal: AbortSignal) => Promise<ContainerUsage | undefined>;
  /** The directory that has proc and sys. Default: "/". */
  readonly root?: string;
}

/** Measures containers through the kernel's files where it can, which costs the engine one inspection for each. */
export class ContainerMeter {
  private readonly parts: ContainerMeterDependencies;
  private readonly sources = new Map<string, UsageFiles | 'engine'>();

  constructor(parts: ContainerMeterDependencies) {
    this.parts = parts;
  }

  async measure(id: string, signal: AbortSignal): Promise<ContainerUsage | undefined> {
    const known = this.sources.get(id);
    if (known === 'engine') return this.parts.askEngine(id, signal);
    const usage = known && (await readUsageFiles(known));
    if (usage !== undefined) return usage;
    // It is new, has ended, or was restarted with another process.
    this.forget(id);
    const container = await this.parts.inspect(id, signal);
    if (container === undefined || (container.State?.Pid ?? 0) === 0) return undefined;
    const files = await findUsageFiles(container, this.parts.root);
    const first = files && (await readUsageFiles(files));
    if (this.sources.size >= CONTAINERS_MAX) this.sources.clear();
    this.sources.set(id, files === undefined || first === undefined ? 'engine' : files);
    return first ?? this.parts.askEngine(id, signal);
  }

  forget(id: string): void {
    this.sources.delete(id);
  }
}
