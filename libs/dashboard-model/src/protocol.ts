import type {
  AuditMethods,
  BackupsMethods,
  ChangeAction,
  ControlMethods,
  GetManagerStatusResponse,
  LogLine,
  ObjectKind,
  PlanChangesResponse,
  Problem,
  ServiceState,
  ServiceStatus,
  ProxyMethods,
  SeriesMethods,
  StackBackupsMethods,
  StacksMethods,
  SubscribeLogsRequest,
  TrafficMethods,
  UpgradesMethods,
  UsageMethods,
  UsersMethods,
  VolumeOperationsMethods,
  VolumePinsMethods,
} from '@skep/contracts';
import type { NodeSummary, ServiceSummary, TaskRow } from './summaries.ts';

export const BASE_PATH = '/dashboard';
export const LOGIN_PATH = `${BASE_PATH}/api/login`;
export const SOCKET_PATH = `${BASE_PATH}/api/socket`;
/** The WebSocket's first subprotocol. The second is the session's token. */
export const SUBPROTOCOL = 'skep.v1';
/** The close code for a session that has ended. */
export const LOGGED_OUT = 4401;
/** The `live` call sends a frame at least this often. */
export const HEARTBEAT_PERIOD_MS = 1_000;
/** The past events that an `events` call starts with, and the most that a page keeps of it. */
export const EVENTS_MAX = 10_000;

/** The methods of the operator API that the page calls as they are, with their services. */
export const FORWARDED_METHODS = {
  getService: 'Control',
  updateService: 'Control',
  rollBackService: 'Control',
  steerUpdate: 'Control',
  explainTask: 'Control',
  getTask: 'Control',
  planChanges: 'Control',
  getNode: 'Control',
  updateNode: 'Control',
  diagnoseNetwork: 'Control',
  listSecrets: 'Control',
  listConfigs: 'Control',
  listVolumes: 'Control',
  listLocalVolumes: 'VolumePins',
  removeVolumeCopy: 'VolumePins',
  moveVolume: 'VolumeOperations',
  watchVolumeOperation: 'VolumeOperations',
  cancelVolumeOperation: 'VolumeOperations',
  backUpVolume: 'Backups',
  listVolumeBackups: 'Backups',
  restoreVolume: 'Backups',
  undoVolumeRestore: 'Backups',
  verifyVolume: 'Backups',
  backUpStack: 'StackBackups',
  listStackBackups: 'StackBackups',
  verifyStack: 'StackBackups',
  restoreStack: 'StackBackups',
  getProxy: 'Proxy',
  listRoutes: 'Proxy',
  listRevisions: 'Stacks',
  getRevisionChanges: 'Stacks',
  getRevisionFile: 'Stacks',
  rollBackStack: 'Stacks',
  getOperation: 'Stacks',
  listImageUpdates: 'Upgrades',
  upgradeStack: 'Upgrades',
  getUpgrade: 'Upgrades',
  listAuditRecords: 'Audit',
  listUsers: 'Users',
  getCaller: 'Users',
  watchUsage: 'Usage',
  getSeries: 'Series',
  listFailedRequests: 'Traffic',
} as const;

export type LiveState = ServiceState & Pick<ServiceStatus, 'unknownTasks'>;

/** `reset` starts a full listing, which is complete at the next frame with `synced`. */
export interface LiveFrame {
  readonly reset?: boolean;
  readonly synced?: boolean;
  readonly status?: GetManagerStatusResponse;
  /** All problems, whenever they have changed. Only in a frame with `status`. */
  readonly problems?: readonly Problem[];
  /** The service states that have changed. Only in a frame with `status`. */
  readonly states?: readonly LiveState[];
  readonly nodes?: readonly NodeSummary[];
  readonly services?: readonly ServiceSummary[];
  readonly tasks?: readonly TaskRow[];
  readonly removedIds?: readonly string[];
}

export interface EventSummary {
  readonly atMs: number;
  readonly action: ChangeAction;
  readonly kind: ObjectKind;
  readonly id: string;
  readonly name: string;
  readonly detail: string;
  /** What went wrong, in a word or two. */
  readonly failure?: string;
  /** Neither somebody's change nor a failure. */
  readonly isRoutine?: boolean;
}

export interface TextLine extends Omit<LogLine, 'data'> {
  readonly text: string;
}

export interface StackFileRequest {
  readonly stack: string;
  readonly text: string;
  /** What the file refers to, such as env files and secrets, by base name. The content is in Base64. */
  readonly attachments: readonly { readonly name: string; readonly content: string }[];
  readonly prune: boolean;
  readonly pinImages: boolean;
  /** The digest of the plan that the user has seen. A deploy is refused if it would do anything else to a service. */
  readonly planDigest?: string | undefined;
}

/** With problems, nothing was changed. A deploy that would not follow its plan has a problem and the new plan. */
export interface StackOutcome {
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly plan?: PlanChangesResponse;
  readonly planDigest?: string;
}

export type TerminalInput = { readonly text: string } | { readonly columns: number; readonly rows: number };

/** A call answers once, or sends any number of responses and then ends. */
interface Call<Request, Response> {
  readonly request: Request;
  readonly response: Response;
}

export interface OwnCalls {
  readonly live: Call<object, LiveFrame>;
  readonly events: Call<
    { readonly sinceAtMs: number; readonly kinds?: readonly ObjectKind[] },
    readonly EventSummary[]
  >;
  readonly logs: Call<SubscribeLogsRequest, { readonly lines: readonly TextLine[]; readonly warning: string }>;
  /** What needs each of these secrets or configs, apart from services. */
  readonly fileUses: Call<{ readonly ids: readonly string[] }, readonly (readonly string[])[]>;
  readonly planStack: Call<StackFileRequest, StackOutcome>;
  readonly deployStack: Call<StackFileRequest, StackOutcome>;
  /** Takes TerminalInput. `output` is in Base64, and the first response is empty. */
  readonly terminal: Call<
    { readonly taskId: string; readonly command: string },
    { readonly output: string; readonly exitCode?: number }
  >;
  readonly logOut: Call<object, object>;
}

export type Calls = OwnCalls &
  Pick<
    ControlMethods &
      AuditMethods &
      UsersMethods &
      UsageMethods &
      SeriesMethods &
      TrafficMethods &
      VolumePinsMethods &
      VolumeOperationsMethods &
      BackupsMethods &
      StackBackupsMethods &
      ProxyMethods &
      UpgradesMethods &
      StacksMethods,
    keyof typeof FORWARDED_METHODS
  >;

export type ClientFrame =
  | { readonly id: number; readonly method: keyof Calls; readonly request: unknown }
  | { readonly id: number; readonly input: TerminalInput }
  | { readonly id: number; readonly cancel: true };

/** A frame with `end` or `error` is a call's last. */
export interface ServerFrame {
  readonly id: number;
  readonly response?: unknown;
  readonly end?: true;
  readonly error?: { readonly code: string; readonly message: string };
}
