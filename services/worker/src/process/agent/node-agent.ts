import type { NodeDescription, NodeDirectives } from '@skep/contracts';
import type { BootClock, Clock, ContainerEngine, Logger, Random, Runnable } from '@skep/ports';
import { Contact } from '../../tasks/fencing/contact.ts';
import { FenceGuard, type FenceGuardDependencies } from '../../tasks/fencing/fence-guard.ts';
import { PauseGuard } from '../../tasks/fencing/pause-guard.ts';
import type { NetworkAgent } from '../../network/model/network-agent.ts';
import { NodeDescriber, type NodeDescriberOptions } from './node-describer.ts';
import { Reporter } from '../../tasks/reporter.ts';
import { SessionLoop, type SessionLoopDependencies } from '../../cluster/session/session-loop.ts';
import type { TaskFiles } from '../../tasks/files/task-files.ts';
import { TaskExecutor, type TaskExecutorDependencies } from '../../tasks/task-executor.ts';
import type { MachineMeter } from '../../monitoring/usage/machine-meter.ts';
import { UsageMeter } from '../../monitoring/usage/usage-meter.ts';
import type { VolumeMounts } from '../../volumes/cluster-volumes/volume-mounts.ts';
import type { WakeSignal } from '../../base/wake-signal.ts';
import { StopAnnouncer, type StopAnnouncerDependencies } from './stop-announcer.ts';

/** The agent's dependencies. */
export interface NodeAgentDependencies
  extends Pick<
      TaskExecutorDependencies,
      | 'identity'
      | 'images'
      | 'fetcher'
      | 'hasProcess'
      | 'signalProcess'
      | 'diagnostics'
      | 'hooks'
      | 'outputs'
      | 'probes'
    >,
    Pick<NodeDescriberOptions, 'hostname' | 'genericResources' | 'sysctl'>,
    Pick<
      SessionLoopDependencies,
      | 'connector'
      | 'managers'
      | 'nodeRequests'
      | 'containers'
      | 'advertiseAddress'
      | 'findIpv6Address'
      | 'onManagersChanged'
      | 'observer'
    > {
  readonly engine: ContainerEngine;
  /** Drives the tasks' networks. */
  readonly network: NetworkAgent;
  /** Receives the session's network states: `network` itself, or a wrapper that also records metrics. */
  readonly networkSink: SessionLoopDependencies['network'];
  readonly proxy?: SessionLoopDependencies['proxy'] & StopAnnouncerDependencies['proxy'];
  readonly assignmentFile: TaskExecutorDependencies['file'];
  readonly contactFile: FenceGuardDependencies['file'];
  /** Secrets and configs of the tasks. */
  readonly files: TaskExecutorDependencies['files'] & Pick<TaskFiles, 'retainedIds'>;
  /** Cluster volumes of the tasks. */
  readonly volumes: TaskExecutorDependencies['volumes'] & Pick<VolumeMounts, 'takeVolumes'>;
  /** Returns the parts of the node's description that do not come from the engine. */
  readonly describeMachine: (signal: AbortSignal) => Promise<Partial<NodeDescription>>;
  /** A simulated node has no machine to measure. */
  readonly machine?: MachineMeter;
  /** Raised when a change of the node's description must be reported before the next periodic check. */
  readonly descriptionChanged: WakeSignal;
  /** Called with each set of directives from the leader, after the agent has applied those that concern it. */
  readonly onDirectives: (directives: NodeDirectives) => void;
  readonly clock: Clock;
  readonly bootClock: BootClock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The components that carry out the leader's assignments. If one of them fails, all must stop. */
export interface NodeAgent {
  readonly tasks: TaskExecutor;
  readonly reporter: Pick<Reporter, 'onStatus'>;
  readonly usage: Pick<UsageMeter, 'measureAll' | 'noteTraffic'>;
  readonly runnables: readonly Runnable[];
  readonly stops: Pick<StopAnnouncer, 'announce'>;
  readonly hasSession: () => boolean;
  /** Why the engine could not be used when it was last asked; undefined when it could. */
  readonly engineProblem: () => string | undefined;
  /** Refreshes `engineProblem` while there is no session. A session refreshes it by itself. */
  readonly checkEngine: (signal: AbortSignal) => Promise<undefined>;
}

/**
 * Connects the session, the task executor, the status reporter, fencing and the usage meter, and loads the state that
 * the previous process saved. All I/O goes through `parts`, so the simulation runs the same code.
 */
export async function createNodeAgent(parts: NodeAgentDependencies): Promise<NodeAgent> {
  const { engine, network, images, files, volumes, identity, descriptionChanged } = parts;
  const { hostname, genericResources, sysctl, clock, random, logger } = parts;
  const reporter = new Reporter();
  const describer = new NodeDescriber({ engine, hostname, genericResources, sysctl, logger });
  const contact = new Contact(parts.bootClock);
  const tasks = new TaskExecutor({
    engine,
    network,
    probes: parts.probes,
    diagnostics: parts.diagnostics,
    hooks: parts.hooks,
    outputs: parts.outputs,
    reporter,
    file: parts.assignmentFile,
    identity,
    images,
    fetcher: parts.fetcher,
    files,
    volumes,
    describeNode: (within) => describer.ensure(within),
    partitionedMs: () => contact.partitionedMs(),
    hasProcess: parts.hasProcess,
    signalProcess: parts.signalProcess,
    bootedAtMs: () => clock.wallTimeMs() - parts.bootClock.sinceBootMs(),
    onEngineReach: () => descriptionChanged.raise(),
    clock,
    logger,
  });
  const usage = new UsageMeter({
    engine,
    machine: parts.machine,
    runningTasks: () => tasks.runningTasks(),
    clock,
    logger,
  });
  await tasks.load();
  const guard = new FenceGuard({ contact, file: parts.contactFile, tasks, clock, logger });
  await guard.load();
  const session: SessionLoop = new SessionLoop({
    connector: parts.connector,
    managers: parts.managers,
    tasks: {
      takeSet: (assigned) => {
        tasks.takeSet(assigned);
        guard.wake();
      },
      takeChange: (updated, removed) => {
        tasks.takeChange(updated, removed);
        guard.wake();
      },
      takeRemoval: () => tasks.takeRemoval(),
      takeDirectives: (directives) => {
        volumes.takeVolumes(directives.volumes?.items ?? []);
        tasks.takeDirectives(directives);
        usage.follow(directives.measuredServices, directives.usagePeriodMs);
        stops.follow(directives);
        parts.onDirectives(directives);
      },
      takeFiles: (sent) => tasks.takeFiles(sent),
      retainedFileIds: () => files.retainedIds,
    },
    network: parts.networkSink,
    proxy: parts.proxy,
    reporter,
    nodeRequests: parts.nodeRequests,
    containers: parts.containers,
    usage,
    describe: async (within) => ({ ...(await describer.describe(within)), ...(await parts.describeMachine(within)) }),
    descriptionChanged,
    advertiseAddress: parts.advertiseAddress,
    findIpv6Address: parts.findIpv6Address,
    onManagersChanged: parts.onManagersChanged,
    observer: parts.observer,
    contact,
    clock,
    random,
    logger,
  });
  const cutOffMs = (): number => (session.isRegistered ? 0 : contact.partitionedMs());
  const pauses = new PauseGuard({ engine, cutOffMs, runningTasks: () => tasks.runningTasks(), clock, logger });
  const hasRunningTasks = (): boolean => tasks.runningTasks().length > 0;
  const stops = new StopAnnouncer({ session, hasRunningTasks, proxy: parts.proxy, clock, logger });
  return {
    tasks,
    reporter,
    usage,
    stops,
    runnables: [tasks, guard, pauses, usage, session],
    hasSession: () => session.isRegistered,
    engineProblem: () => describer.engineProblem,
    checkEngine: async (signal) => {
      if (!session.isRegistered) await describer.describe(signal);
      return undefined;
    },
  };
}
