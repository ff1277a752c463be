import type {
  FailureAction,
  JobConcurrency,
  MountPropagation,
  MountType,
  PlacementStrategy,
  PortProtocol,
  ProxyProtocol,
  PublishMode,
  RebalanceMode,
  RestartCondition,
  SessionAffinity,
  UpdateOrder,
} from '@skep/contracts';
import type { PredefinedNetwork } from '@skep/objects';
import type { RouteDocument } from './route-document.ts';

// A service as it stands in YAML, once it has passed `serviceSchema`.

export type Pairs = Readonly<Record<string, string | null>> | readonly string[];

export interface ServiceDocument {
  readonly kind?: 'Service';
  readonly name: string;
  readonly image: string;
  readonly command?: string | readonly string[];
  readonly entrypoint?: string | readonly string[];
  readonly environment?: Pairs;
  readonly labels?: Pairs;
  readonly ports?: readonly (PortDocument | string | number)[];
  readonly 'x-reach-starting'?: boolean;
  readonly 'x-routes'?: readonly (RouteDocument | string)[];
  readonly networks?: readonly string[] | Readonly<Record<string, { readonly aliases?: readonly string[] } | null>>;
  readonly network_mode?: PredefinedNetwork;
  readonly hostname?: string;
  readonly user?: string;
  readonly group_add?: readonly string[];
  readonly working_dir?: string;
  readonly tty?: boolean;
  readonly stdin_open?: boolean;
  readonly read_only?: boolean;
  readonly init?: boolean;
  readonly stop_signal?: string;
  readonly stop_grace_period?: string;
  readonly healthcheck?: HealthDocument;
  readonly volumes?: readonly (VolumeDocument | string)[];
  readonly tmpfs?: string | readonly string[];
  readonly extra_hosts?: Pairs;
  readonly dns?: string | readonly string[];
  readonly dns_search?: string | readonly string[];
  readonly dns_opt?: readonly string[];
  readonly secrets?: readonly (FileReferenceDocument | string)[];
  readonly configs?: readonly (FileReferenceDocument | string)[];
  readonly cap_add?: readonly string[];
  readonly cap_drop?: readonly string[];
  readonly sysctls?: Pairs;
  readonly ulimits?: Readonly<Record<string, number | { readonly soft: number; readonly hard: number }>>;
  readonly api_socket?: boolean;
  readonly 'x-run-once'?: boolean;
  readonly oom_score_adj?: number;
  readonly shm_size?: string | number;
  readonly privileged?: boolean;
  readonly pid?: string;
  readonly ipc?: string;
  readonly runtime?: string;
  readonly devices?: readonly (
    | string
    | { readonly source: string; readonly target?: string; readonly permissions?: string }
  )[];
  readonly device_cgroup_rules?: readonly string[];
  readonly gpus?: string | readonly DeviceRequestDocument[];
  readonly security_opt?: readonly string[];
  readonly logging?: {
    readonly driver?: string;
    readonly options?: Readonly<Record<string, string | number | boolean>>;
  };
  readonly memswap_limit?: string | number;
  readonly mem_swappiness?: number;
  readonly depends_on?:
    | readonly string[]
    | Readonly<Record<string, { readonly condition?: string; readonly restart?: boolean }>>;
  readonly deploy?: DeployDocument;
  readonly schedule?: string | ScheduleDocument;
}

export interface FileReferenceDocument {
  readonly source: string;
  readonly target?: string;
  readonly uid?: string | number;
  readonly gid?: string | number;
  readonly mode?: string | number;
}

export interface PortDocument {
  readonly name?: string;
  readonly target: number;
  readonly published?: number | string;
  readonly protocol?: PortProtocol;
  readonly mode?: PublishMode;
  readonly host_ip?: string;
  readonly interface?: string;
  readonly proxy_protocol?: ProxyProtocol;
}

export interface VolumeDocument {
  readonly type: MountType;
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
  readonly tmpfs?: {
    readonly size?: string | number;
    readonly mode?: string | number;
    readonly options?: readonly string[];
  };
  readonly bind?: {
    readonly propagation?: MountPropagation;
    readonly create_host_path?: boolean;
    readonly recursive?: 'enabled' | 'disabled';
  };
  readonly volume?: {
    readonly nocopy?: boolean;
    readonly subpath?: string;
    readonly labels?: Pairs;
    readonly driver?: string;
    readonly driver_opts?: Pairs;
    readonly existing?: boolean;
  };
}

interface HealthDocument {
  readonly test?: string | readonly string[];
  readonly interval?: string;
  readonly timeout?: string;
  readonly start_period?: string;
  readonly start_interval?: string;
  readonly retries?: number;
  readonly disable?: boolean;
}

export interface DeviceRequestDocument {
  readonly driver?: string;
  readonly count?: number | 'all';
  readonly device_ids?: readonly string[];
  readonly capabilities?: readonly string[];
  readonly options?: Readonly<Record<string, string>>;
}

export interface AmountsDocument {
  readonly cpus?: string | number;
  readonly memory?: string | number;
  readonly pids?: number;
}

export interface ChangeConfigDocument {
  readonly parallelism?: number;
  readonly delay?: string;
  readonly failure_action?: FailureAction;
  readonly monitor?: string;
  readonly max_failure_ratio?: number;
  readonly order?: UpdateOrder;
  readonly progress_deadline?: string;
  /** Not in rollback_config. */
  readonly canary?: number;
  /** Not in rollback_config. */
  readonly max_error_ratio?: number;
}

export interface ScheduleDocument {
  readonly cron: string;
  readonly time_zone?: string;
  readonly concurrency?: JobConcurrency;
  readonly missed_run_window?: string;
  readonly history?: { readonly succeeded?: number; readonly failed?: number };
  readonly suspend?: boolean;
}

interface DeployDocument {
  readonly mode?: 'replicated' | 'global' | 'replicated-job' | 'global-job';
  /** Of a job: the tasks that are to complete. */
  readonly replicas?: number;
  readonly max_concurrent?: number;
  readonly endpoint_mode?: 'vip' | 'dnsrr';
  readonly session_affinity?: SessionAffinity;
  readonly weight_label?: string;
  readonly canary_percent?: number;
  readonly labels?: Pairs;
  readonly placement?: {
    readonly constraints?: readonly string[];
    readonly preferences?: readonly { readonly spread: string }[];
    readonly max_replicas_per_node?: number;
    readonly strategy?: PlacementStrategy;
    readonly priority?: number;
    readonly affinities?: readonly {
      readonly weight: number;
      readonly node?: string;
      readonly service?: string;
      readonly domain?: string;
    }[];
  };
  readonly disruption?: { readonly max_unavailable?: number };
  readonly autoscale?: {
    readonly min?: number;
    readonly max: number;
    readonly cpu?: number;
    readonly memory?: number;
    readonly query?: string;
    readonly query_target?: number;
    readonly up_cooldown?: string;
    readonly down_cooldown?: string;
    readonly tolerance?: number;
    readonly period?: string;
  };
  readonly rebalance?: RebalanceMode;
  readonly fence_after?: string;
  readonly on_node_down?: string;
  readonly resources?: {
    readonly limits?: AmountsDocument;
    readonly reservations?: AmountsDocument & {
      readonly devices?: readonly DeviceRequestDocument[];
      readonly generic_resources?: readonly {
        readonly discrete_resource_spec?: { readonly kind: string; readonly value: number };
      }[];
    };
  };
  readonly restart_policy?: {
    readonly condition?: RestartCondition;
    readonly delay?: string;
    readonly max_attempts?: number;
    readonly window?: string;
  };
  readonly update_config?: ChangeConfigDocument;
  readonly rollback_config?: ChangeConfigDocument;
}
