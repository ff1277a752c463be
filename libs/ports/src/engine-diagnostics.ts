import type { Mount } from '@skep/contracts';

/** What a file system has left for users other than root. */
export interface DiskSpace {
  readonly availableBytes: number;
  readonly totalBytes: number;
}

/** What a container engine knows about why things go wrong. Each method rejects when the engine cannot tell. */
export interface EngineDiagnostics {
  /** Of the file system that holds the images. No bytes are available on one without free inodes. */
  freeSpace(signal: AbortSignal): Promise<DiskSpace>;
  /** What the latest health check of a container printed; empty when there was none. */
  lastProbeOutput(containerId: string, signal: AbortSignal): Promise<string>;
  /** Runs a container's health check once, unknown to the engine. Rejects after its timeout, or if nothing runs. */
  runHealthCheck(containerId: string, signal: AbortSignal): Promise<boolean>;
  /** A warning for each volume that exists with another driver, other options or other labels than its mount asks. */
  volumeWarnings(mounts: readonly Mount[], signal: AbortSignal): Promise<readonly string[]>;
}
