import type { PortConfig } from '@skep/contracts';

/** What a worker knows of a task's container at one moment. Callers pass `undefined` if there is no container. */
export interface ContainerFacts {
  readonly id: string;
  readonly status: 'created' | 'running' | 'paused' | 'restarting' | 'removing' | 'exited' | 'dead';
  /** 0 when it does not run. */
  readonly pid: number;
  readonly exitCode: number;
  /** The engine's own words when it could not start it; else empty. */
  readonly error: string;
  readonly oomKilled: boolean;
  /** Absent when there are none. */
  readonly anonymousVolumes?: object;
  readonly health: 'none' | 'starting' | 'healthy' | 'unhealthy';
  /** A volume that it is the first to use, and may have to initialise. */
  readonly newVolume?: string | undefined;
  /** Ports bound on the host while it runs; absent when there are none. */
  readonly hostPorts?: readonly PortConfig[];
  /**
   * True once this process has programmed the network of this very run of the container. A worker that was restarted
   * starts from false, and so programs again what it adopts.
   */
  readonly attached: boolean;
  /** It has ended because somebody stopped it, or its engine or machine went down: exit code 0 then says nothing. */
  readonly wasStopped: boolean;
  /** Exit code 0 counts even after a stop, because the job may have completed, and a failure would repeat it. */
  readonly trustsExitCode?: boolean;
  /** It ended with its machine or engine, or was asked to stop from outside: no fault of the task. */
  readonly wasInterrupted?: boolean;
  /** It ended while its engine was away, and `exitCode` may be the engine's placeholder. */
  readonly isExitCodeLost?: boolean;
}

/** Where a container stands, as far as the next step depends on it. */
export type ContainerPhase = 'absent' | 'created' | 'live' | 'ended';

const PHASES: Readonly<Record<ContainerFacts['status'], ContainerPhase>> = {
  created: 'created',
  running: 'live',
  paused: 'live',
  restarting: 'live',
  removing: 'ended',
  exited: 'ended',
  dead: 'ended',
};

export function phaseOf(container: ContainerFacts | undefined): ContainerPhase {
  return container === undefined ? 'absent' : PHASES[container.status];
}
