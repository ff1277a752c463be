// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { PlannedDeed, PlannedField, PlannedFields, RemoveServiceRequest, ServiceWarnings } from './control.ts';
import type { Operation, WayBack } from './operations.ts';
import type { Maintenance } from './routes.ts';
import type { ServiceSpec } from './specs.ts';
import type { FailedPaths, Meta, RegistryCredentials } from './types.ts';
import type { WatchVolumeOperationResponse } from './volume_operations.ts';

export interface StacksMethods {
  /**
   * Starts a deploy, unless the stack has an operation that it must wait for. It ends if its client is silent for 30 s
   * before it has submitted. Callers: operators.
   */
  readonly beginDeploy: Rpc<'one-one', BeginDeployRequest, BeginDeployResponse>;
  /** Copies sent files that a node has to the given nodes, and to a second one. Callers: operators. */
  readonly spreadFiles: Rpc<'one-one', SpreadFilesRequest, SpreadFilesResponse>;
  /**
   * Pulls or copies a service's image to a node that can run it, before a deploy removes the service that it replaces.
   * FAILED_PRECONDITION if no such node gets it. Callers: operators.
   */
  readonly prepareImage: Rpc<'one-one', PrepareImageRequest, PrepareImageResponse>;
  /** Tells the leader how far the deploy's client has come. ABORTED if the deploy has ended. Callers: operators. */
  readonly advanceDeploy: Rpc<'one-one', AdvanceDeployRequest, AdvanceDeployResponse>;
  /**
   * Leaves the rest of a deploy to the leader, which writes with the caller's rights and in the caller's name. Unless a
   * backup comes first, it waits up to 10 s for those writes. Repeating it has no effect. Callers: operators.
   */
  readonly submitDeploy: Rpc<'one-one', SubmitDeployRequest, SubmitDeployResponse>;
  /** Callers: operators. */
  readonly getOperation: Rpc<'one-one', GetOperationRequest, GetOperationResponse>;
  /**
   * Asks the stack's operation to end. FAILED_PRECONDITION if there is none, or if it has begun to swap data.
   * Callers: operators.
   */
  readonly cancelOperation: Rpc<'one-one', CancelOperationRequest, CancelOperationResponse>;
  /** Starts to restore the services of a revision. Callers: operators. */
  readonly rollBackStack: Rpc<'one-one', RollBackStackRequest, RollBackStackResponse>;
  /** Callers: viewers. */
  readonly listRevisions: Rpc<'one-one', ListRevisionsRequest, ListRevisionsResponse>;
  /**
   * Compares a revision's services with those of the revision before it. Callers: viewers, for whom the values that
   * they cannot see in a service are redacted.
   */
  readonly getRevisionChanges: Rpc<'one-one', GetRevisionChangesRequest, GetRevisionChangesResponse>;
  /** Callers: operators, because the file has the values of environment variables. */
  readonly getRevisionFile: Rpc<'one-one', GetRevisionFileRequest, GetRevisionFileResponse>;
  /**
   * Starts, replaces or ends a stack's maintenance, without waiting for the proxies. NOT_FOUND if the stack has neither
   * services nor a maintenance. RESOURCE_EXHAUSTED if the pages of all stacks would exceed 1 MiB. It cannot be ended
   * during an operation that restores on failure. Callers: operators.
   */
  readonly setMaintenance: Rpc<'one-one', SetMaintenanceRequest, SetMaintenanceResponse>;
  /** Whether a stack is in maintenance, and which proxies may not know that. Callers: viewers. */
  readonly getMaintenance: Rpc<'one-one', GetMaintenanceRequest, GetMaintenanceResponse>;
}

export type RevisionState =
  /** Its services have yet to be written. */
  | 'applying'
  /** Its services have not converged yet. */
  | 'converging'
  | 'succeeded'
  | 'failed'
  /** Another revision, or somebody's change of a service, followed before it had converged. */
  | 'superseded';

export type RevisionCause =
  | 'deploy'
  | 'rollback'
  /** What a deploy found, if the services had been changed in another way, such as by "docker stack deploy". */
  | 'found';

/** The services of a stack as one deploy or rollback left them. */
export interface StackRevision {
  /** STACK/NUMBER */
  readonly id: string;
  readonly meta: Meta;
  readonly stack: string;
  readonly number: number;
  readonly cause: RevisionCause;
  /** Empty for an automatic rollback, and for what a deploy found. */
  readonly user: string;
  readonly state: RevisionState;
  /** Why it failed or was superseded. Empty for viewers. */
  readonly error: string;
  /** For a rollback, the revision that it restores. For what a deploy found, the one that converged after its verdict. */
  readonly restoredNumber?: number;
  /** A rollback past it was started, so only one that names it returns to it. That rollback's state tells its outcome. */
  readonly rolledBack: boolean;
  /** The images of its services, and the IDs (sha256:…) to which they are pinned, each once. */
  readonly images: readonly string[];
  /** The IDs of the secrets and configs that its services use. */
  readonly fileIds: readonly string[];
  /** The names of the services that had run to completion when it succeeded. A rollback does not run them again. */
  readonly completedServices: readonly string[];
  /** The specs and the Compose file, compressed. Empty if they were too large, and in every response. */
  readonly content: string;
  /** Present until the revision has succeeded or failed. */
  readonly watch?: DeployWatch;
  /** The task whose log best explains its failure. */
  readonly suspectTaskId?: string;
  /**
   * The services that succeeded only as canaries. Until they are promoted and updated, the revision prunes nothing and
   * is no default target of a rollback.
   */
  readonly unpromoted?: Release;
  /** How services were scaled since the previous revision, unless this one overrode it. */
  readonly scalings?: Scalings;
  readonly origin?: RevisionOrigin;
  /** The standing warnings of its deploy. Absent in every response. */
  readonly warnings?: WarningDigests;
  /** It failed before all of its services were written. */
  readonly incomplete?: boolean;
  /** Set if it failed because of 5xx answers. */
  readonly failedPaths?: FailedPaths;
  /** For a deploy that found only some services healthy, those. Its automatic rollback takes them no further back. */
  readonly healthyBefore?: HealthyServices;
  /** Those of its deploy, or of a later one that changed nothing. A rollback has those of the revision that it restores. */
  readonly variables?: RevisionVariables;
  /** The stack's backup that its deploy took before the first change. */
  readonly backupId?: string;
  /** Set if it is a rollback that replaced the stack's data too. */
  readonly restoredData?: RestoredData;
}

export interface RestoredData {
  /** Empty if the data is that which an earlier restore replaced. */
  readonly backupId: string;
  /** As in StackOperation. If that is taken back, the revision that returns to the former services has it too. */
  readonly operationId: string;
}

/** The names of the variables that a Compose file has used, and the paths of its optional env files. No values. */
export interface RevisionVariables {
  readonly withValue: readonly string[];
  readonly withoutValue: readonly string[];
}

export interface HealthyServices {
  readonly names: readonly string[];
}

/** Where a revision came from, as its client says. The leader makes one short line of each text. */
export interface RevisionOrigin {
  /** A rollback has that of the revision that it restores. */
  readonly commit?: GitCommit;
  readonly message?: string;
  /** The account that reached the manager's socket. Ignored from other callers, who have names of their own. */
  readonly login?: string;
}

export interface GitCommit {
  readonly id: string;
  readonly subject: string;
  /** The working tree had uncommitted changes or untracked files. */
  readonly dirty: boolean;
}

/** By these a client recognizes the warnings that it has shown. Each has 16 hexadecimal digits. */
export interface WarningDigests {
  readonly items: readonly string[];
}

export interface Scalings {
  readonly items: readonly Scaling[];
}

export interface Scaling {
  readonly service: string;
  readonly fromReplicas: number;
  readonly toReplicas: number;
}

export interface DeployWatch {
  /** Names the deploy's client. Empty in every response. */
  readonly token: string;
  /** Each call of that client moves it, which shows the leader that the client is alive. */
  readonly leasedUntilMs: number;
  readonly rollbackOnFailure: boolean;
  /** The deploy fails after this long without progress. 0: never. */
  readonly timeoutMs: number;
  /** The services as the revision left them, or as it found them while it is being applied. */
  readonly release?: Release;
}

export interface Release {
  readonly services: readonly ReleasedService[];
  readonly appliedAtMs: number;
  /** Its success removes the stack's retiring services. */
  readonly prunes: boolean;
}

/** Any other version or scale is somebody else's change. */
export interface ReleasedService {
  readonly serviceId: string;
  readonly name: string;
  /** As in ServiceHistory. */
  readonly version: number;
  readonly specVersion: number;
  /** Unset for a service that has no replica count, or is autoscaled. */
  readonly replicas?: number;
  /** It is not in the deployed file, or is a job whose run a rollback has left alone, so its state does not count. */
  readonly unlisted?: boolean;
  /** As in WatchedChange. */
  readonly withoutRestartPolicy?: boolean;
}

export interface WrittenServices {
  readonly items: readonly ReleasedService[];
  /** They are all that the stack is to have. */
  readonly prunes: boolean;
}

export interface BeginDeployRequest {
  readonly stack: string;
  /** Chosen by the client. Repeating the call with the same token has no effect. */
  readonly token: string;
  readonly rollbackOnFailure: boolean;
  readonly timeoutMs: number;
  readonly origin?: RevisionOrigin;
  /** Also waits for an operation that the deploy could take over from, which may be the client's own. */
  readonly waits?: boolean;
}

export interface BeginDeployResponse {
  /** The stack's newest revision, if the deploy must wait. Call again. */
  readonly busyWith?: StackRevision;
  /** The revision to which a failure would roll back. */
  readonly fallbackNumber?: number;
  /** With `busy_with`: the service whose running migration is waited for. */
  readonly migration?: string;
  /** Set if the revision has the request's `origin`. */
  readonly hasOrigin?: boolean;
  /** The deploy. With `busy_with`, the operation that it waits for, if any. */
  readonly operation?: Operation;
}

/** A client that writes the services itself, with Control calls, ends with APPLIED, FAILED or SUPERSEDED. */
export type DeployStep =
  /** The client is still at work. */
  | 'renew'
  /** Every object is written. The services are recorded. */
  | 'applied'
  /** Nothing had to be changed, or the deploy was refused before its first change. No revision remains. */
  | 'unchanged'
  /** Once the deploy is applied or submitted, this and FAILED are the same as DETACHED. */
  | 'succeeded'
  | 'failed'
  /** The client does not wait any longer, so the next deploy need not wait for the verdict either. */
  | 'detached'
  /** Somebody removed a service while the client was writing. */
  | 'superseded';

export interface AdvanceDeployRequest {
  readonly stack: string;
  readonly token: string;
  readonly step: DeployStep;
  /** With APPLIED or FAILED: the resolved Compose file as JSON, without the content of secrets. */
  readonly file: string;
  /** With FAILED. */
  readonly error: string;
  /** With APPLIED: the file's services as the client's writes returned them. The client then only watches. */
  readonly written?: WrittenServices;
  /** With APPLIED. The first 500 are kept. */
  readonly warnings?: WarningDigests;
  /** With APPLIED, FAILED or UNCHANGED. The first 16 KiB of names are kept. */
  readonly variables?: RevisionVariables;
}

export interface AdvanceDeployResponse {
  /** The stack's newest revision. After FAILED, that may be the rollback that has begun. */
  readonly newest?: StackRevision;
  /** After UNCHANGED: set if that revision failed because of 5xx answers, and the site has not recovered. */
  readonly stillFails?: boolean;
}

export interface SubmitDeployRequest {
  readonly stack: string;
  /** That of BeginDeployRequest. */
  readonly token: string;
  /** All services of the file, each after its dependencies. With the file, at most 1 MiB when compressed. */
  readonly changes: readonly SubmittedService[];
  /** They are made first. */
  readonly removals: readonly RemoveServiceRequest[];
  /** As in WrittenServices. */
  readonly prunes: boolean;
  /** The client has created or changed a network, volume, secret or config, so the deploy is a revision in any case. */
  readonly changesObjects: boolean;
  readonly takesBackup: boolean;
  /** RESTORE implies a backup. For a stack without data, it means ROLLBACK. */
  readonly onFailure?: WayBack;
  /** As in Operation. */
  readonly isAwaited: boolean;
  readonly command: string;
  /** As in AdvanceDeployRequest. */
  readonly file: string;
  readonly warnings?: WarningDigests;
  readonly variables?: RevisionVariables;
}

export interface SubmittedService {
  readonly spec: ServiceSpec;
  readonly registryCredentials?: RegistryCredentials;
  /** As in WatchedChange. */
  readonly withoutRestartPolicy?: boolean;
  /** A dry run has found no change, so it can be written together with others. */
  readonly isUnchanged?: boolean;
}

export interface SubmitDeployResponse {
  readonly operation: Operation;
  /** About its backup and its way back. */
  readonly warnings: readonly string[];
}

export interface GetOperationRequest {
  readonly stack: string;
  /** Empty for the one in progress. */
  readonly id: string;
}

export interface GetOperationResponse {
  /** Absent if there is none. A stack keeps the last five that have ended, until it is removed. */
  readonly operation?: Operation;
  readonly release?: StackRevision;
  /** The automatic rollback of `release`. */
  readonly rollback?: StackRevision;
  /** Its backup or restore, with that one's progress. */
  readonly part?: WatchVolumeOperationResponse;
}

export interface CancelOperationRequest {
  readonly stack: string;
}

export interface CancelOperationResponse {
  /** It ends shortly afterwards, or takes its way back first. */
  readonly operation: Operation;
}

export interface RollBackStackRequest {
  readonly stack: string;
  /** Default: the newest earlier revision that succeeded, was not rolled back, and differs from the newest. */
  readonly toNumber?: number;
  /** The rollback fails after this long without progress. 0: never. Default: 2 minutes. */
  readonly timeoutMs?: number;
  /** Its commit is ignored. */
  readonly origin?: RevisionOrigin;
  /** As in Operation. */
  readonly command?: string;
}

export interface RollBackStackResponse {
  /** The new revision, which is still being applied. Absent if the rollback must wait. */
  readonly revision?: StackRevision;
  /** In that case, the stack's newest revision. Call again. */
  readonly busyWith?: StackRevision;
  /** What the rollback interrupts. Each names its service. */
  readonly warnings?: ServiceWarnings;
  /** The rollback. With `busy_with`, the operation that it waits for. */
  readonly operation?: Operation;
}

export interface ListRevisionsRequest {
  readonly stack: string;
  readonly stale?: boolean;
  readonly withWarnings?: boolean;
}

export interface ListRevisionsResponse {
  /** Newest first. */
  readonly revisions: readonly StackRevision[];
  /** With `with_warnings`: those of all these revisions. Absent for viewers. */
  readonly warnings?: WarningDigests;
}

export interface GetRevisionChangesRequest {
  readonly stack: string;
  readonly number: number;
  /** Instead, return what a rollback to this revision would change now. */
  readonly asRollback: boolean;
}

export interface GetRevisionChangesResponse {
  /** Ordered by name. */
  readonly services: readonly ServiceDifference[];
  /** False if one side of the comparison was not recorded, or is no longer kept. */
  readonly known: boolean;
}

export interface ServiceDifference {
  readonly name: string;
  /** Create, update or remove. */
  readonly deed: PlannedDeed;
  /** For an update. Empty if only redacted values differ. */
  readonly fields: readonly PlannedField[];
  /** As in PlannedService. */
  readonly fileKeys?: PlannedFields;
}

export interface GetRevisionFileRequest {
  readonly stack: string;
  readonly number: number;
}

export interface GetRevisionFileResponse {
  /** As JSON. */
  readonly file: string;
}

export interface PrepareImageRequest {
  readonly stack: string;
  /** As the deploy will write it. */
  readonly spec: ServiceSpec;
  /** Default: those stored with the service. */
  readonly registryCredentials?: RegistryCredentials;
}

export type PrepareImageResponse = Readonly<Record<never, never>>;

export interface SpreadFilesRequest {
  readonly stack: string;
  /** See ProjectMount. */
  readonly filesId: string;
  readonly nodeIds: readonly string[];
}

export interface SpreadFilesResponse {
  /** The nodes that have them now. Empty if they have to be sent first. */
  readonly nodeIds: readonly string[];
  /** Why a copy has failed, by node ID. */
  readonly failures: Readonly<Record<string, string>>;
}

/** Exists while a stack is in maintenance, even if the stack has no services. */
export interface StackMaintenance {
  /** The stack's name. */
  readonly id: string;
  readonly meta: Meta;
  readonly maintenance: Maintenance;
}

export interface SetMaintenanceRequest {
  readonly stack: string;
  /** Unset ends it. */
  readonly maintenance?: Maintenance;
}

export interface SetMaintenanceResponse {
  /** A version of the store that has the change. */
  readonly versionIndex: number;
  readonly warnings: readonly string[];
}

export interface GetMaintenanceRequest {
  readonly stack: string;
  /** From SetMaintenanceResponse. */
  readonly versionIndex: number;
}

export interface GetMaintenanceResponse {
  readonly enabled: boolean;
  /** The proxies that may still serve the routes from before `version_index`, ordered by host name. */
  readonly unconfirmed: readonly UnconfirmedProxy[];
}

export interface UnconfirmedProxy {
  readonly hostname: string;
  readonly reason: string;
  /** False if waiting will not help, because the node is down. */
  readonly expected: boolean;
}
