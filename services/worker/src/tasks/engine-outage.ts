import type { KeptOutage } from './assignment-file.ts';

/**
 * How old a saved outage may be. In a longer absence of the worker, the engine may have run and shut down without
 * `live-restore`. An outage is saved every 30 s.
 */
const UNWATCHED_MS_MAX = 60_000;

export interface Outage {
  readonly fromMs: number;
  /** Infinite while it lasts. */
  readonly toMs: number;
  /** With `live-restore`, the engine has left its containers running. */
  readonly keepsContainers: boolean;
  /** An earlier process of the worker saw it begin. */
  readonly isInherited: boolean;
}

/** The last time that the engine's events broke off, and that they came again; by the wall clock. */
export class EngineOutage {
  private last: Outage | undefined;

  private get current(): Outage | undefined {
    return this.last?.toMs === Number.POSITIVE_INFINITY ? this.last : undefined;
  }

  /** Whether it still lasts, and began before this process. */
  get isInherited(): boolean {
    return this.current?.isInherited === true;
  }

  begin(fromMs: number, keepsContainers: boolean): void {
    this.last = { fromMs, toMs: Number.POSITIVE_INFINITY, keepsContainers, isInherited: false };
  }

  /** Takes over a saved outage, unless the machine has rebooted since or nobody has watched for too long. */
  resume({ fromMs, seenAtMs }: KeptOutage, nowMs: number, bootedAtMs: number): void {
    if (fromMs < bootedAtMs || nowMs < seenAtMs || nowMs > seenAtMs + UNWATCHED_MS_MAX) return;
    this.last = { fromMs, toMs: Number.POSITIVE_INFINITY, keepsContainers: true, isInherited: true };
  }

  end(toMs: number): void {
    if (this.current !== undefined) this.last = { ...this.current, toMs };
  }

  /** Undefined unless the engine was away at that time. */
  at(atMs: number): Outage | undefined {
    const { last } = this;
    return last !== undefined && atMs >= last.fromMs && atMs <= last.toMs ? last : undefined;
  }

  toSaved(seenAtMs: number): KeptOutage | undefined {
    return this.current?.keepsContainers === true ? { fromMs: this.current.fromMs, seenAtMs } : undefined;
  }
}
