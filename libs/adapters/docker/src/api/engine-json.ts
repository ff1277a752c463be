// The parts of the Engine API's JSON that this adapter reads. Everything is optional on purpose: engines from 1.41 on
// leave out different things, and a missing field must not bring the worker down.
import type { InspectedPlatforms } from '@skep/objects';

export interface VersionJson {
  readonly ApiVersion?: string;
  readonly MinAPIVersion?: string;
}

/** Durations are in nanoseconds. */
export interface HealthcheckJson {
  readonly Test?: readonly string[] | null;
  readonly Interval?: number;
  readonly Timeout?: number;
  readonly StartPeriod?: number;
  readonly StartInterval?: number;
  readonly Retries?: number;
}

export interface ImageJson extends InspectedPlatforms {
  readonly Config?: { readonly Healthcheck?: HealthcheckJson | null; readonly Volumes?: object | null } | null;
  readonly Id?: string;
  readonly RepoTags?: readonly string[] | null;
  readonly RepoDigests?: readonly string[] | null;
  readonly Size?: number;
}

export interface DistributionJson {
  readonly Descriptor?: { readonly digest?: string };
  readonly Platforms?: readonly { readonly os?: string; readonly architecture?: string }[] | null;
}

export interface InfoJson {
  readonly DockerRootDir?: string;
  /** The storage driver, or containerd's snapshotter. */
  readonly Driver?: string;
  readonly DriverStatus?: readonly (readonly [name: string, value: string])[] | null;
  /** From API 1.46 on. */
  readonly Containerd?: { readonly Address?: string } | null;
  /** The default. Its options are not reported. */
  readonly LoggingDriver?: string;
  readonly SecurityOptions?: readonly string[] | null;
  readonly Name?: string;
  readonly OSType?: string;
  readonly Architecture?: string;
  readonly NCPU?: number;
  readonly MemTotal?: number;
  readonly ServerVersion?: string;
  readonly LiveRestoreEnabled?: boolean;
  /** From API 1.49 on: "iptables" or "nftables", either perhaps with "+firewalld". */
  readonly FirewallBackend?: { readonly Driver?: string } | null;
  readonly Labels?: readonly string[] | null;
  readonly RegistryConfig?: {
    /** Of Docker Hub. */
    readonly Mirrors?: readonly string[] | null;
    readonly InsecureRegistryCIDRs?: readonly string[] | null;
    readonly IndexConfigs?: Readonly<Record<string, { readonly Secure?: boolean }>> | null;
  } | null;
  /** The engine masks a proxy's user and password. */
  readonly HttpProxy?: string;
  readonly HttpsProxy?: string;
  readonly NoProxy?: string;
  readonly Runtimes?: Readonly<Record<string, unknown>> | null;
  readonly Plugins?: {
    readonly Volume?: readonly string[] | null;
    readonly Network?: readonly string[] | null;
    readonly Log?: readonly string[] | null;
  } | null;
}

export interface VolumeListJson {
  readonly Volumes?:
    | readonly {
        readonly Name?: string;
        readonly Driver?: string;
        readonly Options?: Readonly<Record<string, string>> | null;
      }[]
    | null;
}

interface EndpointJson {
  readonly IPAddress?: string;
  readonly MacAddress?: string;
  readonly GlobalIPv6Address?: string;
  readonly IPAMConfig?: { readonly IPv4Address?: string; readonly IPv6Address?: string } | null;
  readonly Aliases?: readonly string[] | null;
  /** From API 1.44 on: the name, aliases, short id and host name. */
  readonly DNSNames?: readonly string[] | null;
  /** Each is "NAME:ALIAS" or "NAME". */
  readonly Links?: readonly string[] | null;
}

export interface ContainerJson {
  readonly Id?: string;
  readonly Name?: string;
  readonly ResolvConfPath?: string;
  readonly Mounts?: readonly { readonly Type?: string; readonly Name?: string; readonly Destination?: string }[] | null;
  readonly State?: {
    readonly Status?: string;
    readonly Pid?: number;
    readonly ExitCode?: number;
    readonly Error?: string;
    readonly OOMKilled?: boolean;
    readonly StartedAt?: string;
    readonly FinishedAt?: string;
    readonly Health?: { readonly Status?: string; readonly FailingStreak?: number } | null;
  };
  readonly Config?: {
    readonly Image?: string;
    readonly Tty?: boolean;
    readonly StopSignal?: string;
    readonly StopTimeout?: number | null;
    readonly Healthcheck?: HealthcheckJson | null;
    readonly Labels?: Readonly<Record<string, string>> | null;
  };
  readonly HostConfig?: {
    readonly Dns?: readonly string[] | null;
    readonly DnsSearch?: readonly string[] | null;
    readonly DnsOptions?: readonly string[] | null;
    readonly NetworkMode?: string;
    readonly LogConfig?: { readonly Config?: Readonly<Record<string, string>> | null };
  };
  readonly NetworkSettings?: {
    readonly Networks?: Readonly<Record<string, EndpointJson>> | null;
    /** "80/tcp" -> where it is bound on the host. */
    readonly Ports?: Readonly<Record<string, readonly PortBindingJson[] | null>> | null;
  };
}

export interface CreatedJson {
  readonly Id: string;
  readonly Warnings?: readonly string[] | null;
}

export interface StatsJson {
  readonly cpu_stats?: { readonly cpu_usage?: { readonly total_usage?: number } };
  readonly memory_stats?: {
    readonly usage?: number;
    readonly stats?: { readonly inactive_file?: number; readonly total_inactive_file?: number };
  };
  /** By interface, without loopback. Absent on the host's network. */
  readonly networks?: Readonly<Record<string, { readonly rx_bytes?: number; readonly tx_bytes?: number }>> | null;
}

interface IpamJson {
  readonly Subnet?: string;
  readonly Gateway?: string;
  readonly IPRange?: string;
}

export interface NetworkJson {
  readonly Created?: string;
  readonly Id?: string;
  readonly Name?: string;
  readonly Driver?: string;
  readonly Internal?: boolean;
  readonly EnableIPv6?: boolean;
  readonly Labels?: Readonly<Record<string, string>> | null;
  readonly Options?: Readonly<Record<string, string>> | null;
  readonly Containers?: Readonly<Record<string, unknown>> | null;
  readonly IPAM?: { readonly Config?: readonly IpamJson[] | null };
}

export interface EventJson {
  readonly Type?: string;
  readonly Action?: string;
  readonly Actor?: { readonly ID?: string; readonly Attributes?: Readonly<Record<string, string>> };
}

export interface PortBindingJson {
  readonly HostIp?: string;
  readonly HostPort?: string;
}
