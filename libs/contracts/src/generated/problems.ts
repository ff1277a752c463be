// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { OperationKind } from './operations.ts';
import type { QuotedOutput } from './volume_operations.ts';

export interface ProblemsMethods {
  /** Errors first. Answered from this manager's own state, so it also works without a leader. Callers: viewers. */
  readonly listProblems: Rpc<'one-one', ListProblemsRequest, ListProblemsResponse>;
}

export type ListProblemsRequest = Readonly<Record<never, never>>;

export interface ListProblemsResponse {
  readonly problems: readonly Problem[];
  /** Unset if nothing is in progress. */
  readonly activities?: Activities;
  /** How many of the caller's pinned volumes a service writes to, although they have no backup schedule. Unset for none. */
  readonly unscheduledVolumeCount?: number;
  /** Unset if none of the caller's stacks is in maintenance. */
  readonly maintenances?: MaintenanceSummaries;
  /** How many of the caller's services have a newer image under their tag. Unset for none. */
  readonly outdatedServiceCount?: number;
  /** For how many others the registry's check has failed. Unset for none. */
  readonly uncheckedServiceCount?: number;
}

export interface MaintenanceSummaries {
  readonly items: readonly MaintenanceSummary[];
}

export interface MaintenanceSummary {
  readonly stack: string;
  readonly sinceAtMs: number;
  /** As in Maintenance. */
  readonly allowedAddresses: readonly string[];
}

export interface Activities {
  readonly items: readonly Activity[];
}

/** Work in progress. Its fields are as in Problem. */
export interface Activity {
  readonly subject: ProblemSubject;
  readonly subjectId: string;
  readonly stack: string;
  readonly title: string;
  readonly reason: string;
  readonly sinceAtMs: number;
  /** Set for a stack's operation. `reason` then has its phase, and what it waits for. */
  readonly operation?: OperationKind;
}

export type ProblemKind =
  | 'no-leader'
  /** A manager is unreachable, which puts the quorum at risk. */
  | 'quorum'
  | 'node-down'
  | 'node-fault'
  /** A disk is filling or full. */
  | 'disk'
  | 'proxy'
  /** A service is below its replicas, or its tasks keep failing. */
  | 'replicas'
  | 'volume-wait'
  | 'update'
  | 'job'
  | 'backup'
  | 'certificate'
  /** A receiver of notifications keeps failing. */
  | 'receiver'
  /** A route has no task or no proxy, its port is closed, or it mostly answers 5xx. */
  | 'route';

export type ProblemSeverity =
  /** Something does not work. */
  | 'error'
  /** It may become an error, or pass by itself. */
  | 'warning';

export type ProblemSubject =
  | 'cluster'
  | 'node'
  | 'service'
  | 'stack'
  | 'volume'
  | 'route';

export interface Problem {
  /** Stays the same while the problem lasts, even if its kind, severity or texts change. */
  readonly id: string;
  readonly kind: ProblemKind;
  readonly severity: ProblemSeverity;
  readonly subject: ProblemSubject;
  /** The ID of a node or a service, the name of a stack or a volume, or a host. Empty for the cluster. */
  readonly subjectId: string;
  /** Empty outside a stack. */
  readonly stack: string;
  /** One line, such as "Node w1 is down". */
  readonly title: string;
  /** It can quote what users and their programs wrote. */
  readonly reason: string;
  /** The next command to run. */
  readonly command: string;
  /** The ID of another problem in the list that explains this one, such as a node that is down. Usually empty. */
  readonly causeId: string;
  /** What `reason` quotes from a failed backup or verification. */
  readonly quoted?: QuotedOutput;
}
