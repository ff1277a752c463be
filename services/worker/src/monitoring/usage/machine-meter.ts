import type { MachineUsage } from '@skep/contracts';
import type { ContainerEngine, DiskUsage, Logger } from '@skep/ports';
import type { MachineCounters } from './machine-counters.ts';

const NANO_CPUS_PER_CORE = 1e9;
const UNKNOWN_DISK: DiskUsage = { usedBytes: 0, totalBytes: 0 };

export interface MachineMeterDependencies {
  readonly readCounters: () => Promise<MachineCounters>;
  readonly engine: Pick<ContainerEngine, 'diskUsage'>;
  readonly logger: Logger;
}

/** Measures the whole machine. */
export class MachineMeter {
  private readonly parts: MachineMeterDependencies;
  private before: MachineCounters | undefined;
  private disk: DiskUsage | 'measuring' = UNKNOWN_DISK;

  constructor(parts: MachineMeterDependencies) {
    this.parts = parts;
  }

  /** The usage since the previous call. Undefined at the first call, and if the counters cannot be read. */
  async measure(signal: AbortSignal): Promise<MachineUsage | undefined> {
    const disk = this.takeDisk(signal);
    const { before } = this;
    const now = await this.parts.readCounters().catch((error: unknown) => this.noteFailure(error));
    this.before = now;
    if (before === undefined || now === undefined) return undefined;
    const busy = now.busyTicks - before.busyTicks;
    // The kernel's count of time spent waiting for I/O can fall.
    const all = busy + Math.max(0, now.idleTicks - before.idleTicks);
    if (busy < 0 || all === 0) return undefined;
    const totalNanoCpus = now.cores * NANO_CPUS_PER_CORE;
    return {
      nanoCpus: Math.round((busy / all) * totalNanoCpus),
      totalNanoCpus,
      memoryBytes: now.memoryBytes,
      totalMemoryBytes: now.totalMemoryBytes,
      diskBytes: disk.usedBytes,
      totalDiskBytes: disk.totalBytes,
    };
  }

  /** Returns the previous result and starts the next measurement, so that a disk that hangs delays nothing. */
  private takeDisk(signal: AbortSignal): DiskUsage {
    const { disk } = this;
    if (disk === 'measuring') return UNKNOWN_DISK;
    this.disk = 'measuring';
    void this.parts.engine
      .diskUsage(signal)
      .catch((error: unknown) => this.noteFailure(error))
      .then((usage) => (this.disk = usage ?? UNKNOWN_DISK));
    return disk;
  }

  private noteFailure(error: unknown): undefined {
    this.parts.logger.debug('machine-not-measured', { error: String(error) });
    return undefined;
  }
}
