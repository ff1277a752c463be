/** What one run of the scale benchmark has to deal with. */
export interface ScaleScenario {
  readonly nodes: number;
  readonly tasks: number;
  /** Managers besides the leader. */
  readonly followers: number;
  /** Constraint on one of eight pools, and replicas spread over ten zones. */
  readonly constrained: boolean;
  /** How long a node may be silent. The cluster's own default, unless the machine is too busy for that. */
  readonly graceMs?: number;
}

/** How late the event loop came round, over a span. */
export interface LoopDelay {
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** What a phase took. */
export interface PhaseCost {
  readonly wallMs: number;
  /** Processor time of the leader's whole process, collector included, without the simulated workers. */
  readonly cpuMs: number;
}

/** One follower's totals since it started. */
export interface FollowerReport {
  /** How often it gave up on the leader and asked for votes. */
  readonly elections: number;
  /** The longest time between two messages from the leader, since the previous report. */
  readonly silenceMaxMs: number;
  /** The data of all entries that it received. */
  readonly logBytes: number;
  readonly snapshotsTaken: number;
  readonly snapshotsInstalled: number;
  readonly cpuMs: number;
  readonly taskCount: number;
}

/** How the followers saw the leader during one phase. */
export interface LeaderContact {
  readonly phase: string;
  readonly silenceMaxMs: number;
  readonly elections: number;
}

/** Bytes for each task, from its creation until it runs. They include its share of its service. */
export interface TaskBytes {
  /** 0 without followers, which count it. */
  readonly log: number;
  readonly assignments: number;
  /** The whole snapshot, with nodes, networks and recent changes. */
  readonly snapshot: number;
}

/** A run that was out of time has the figures of the phases it reached; those of the last one are of what it did. */
export interface ScaleResult {
  /** Until all nodes that came at once were ready. */
  readonly join: PhaseCost;
  readonly joinDelay: LoopDelay;
  /** From the first service to the last task that has a node. */
  readonly place: PhaseCost;
  readonly placed: number;
  readonly assignedP50Ms: number;
  readonly assignedP99Ms: number;
  /** From the first service until every task ran. */
  readonly run: PhaseCost;
  readonly placeDelay: LoopDelay;
  /** The mean processor time of a follower during `run`. */
  readonly followerCpuMs: number;
  readonly taskBytes: TaskBytes;
  /** Services of ten, one after the other, in the full cluster; the quantiles are from create to assigned. */
  readonly single: PhaseCost;
  readonly singleP50Ms: number;
  readonly singleP99Ms: number;
  /** Of one core, while nothing happens but heartbeats. */
  readonly idleShare: number;
  readonly idleDelay: LoopDelay;
  /**
   * Tasks on the nodes that were lost, and how long until they all ran elsewhere; the first is the wait for the node.
   */
  readonly lost: number;
  readonly downMs: number;
  readonly replace: PhaseCost;
  readonly replaceDelay: LoopDelay;
  /** From the start of a new leader until all nodes have their sessions again, and how many it gave up meanwhile. */
  readonly takeover: PhaseCost;
  readonly takeoverDelay: LoopDelay;
  readonly takenForDown: number;
}

/** Known of every run. */
export interface ScaleTotals {
  readonly rssMiB: number;
  readonly rssMaxMiB: number;
  readonly heapMiB: number;
  readonly transactions: number;
  readonly conflicts: number;
  readonly snapshots: number;
  /** Transactions that are missing from the leader's event archive. */
  readonly unarchived: number;
  readonly followers: readonly FollowerReport[];
  /** Empty without followers. */
  readonly contacts: readonly LeaderContact[];
  /** What there was no time for, and how far it had come; empty when all was finished. */
  readonly unfinished: string;
}
