// The parts of the engine's replies that the cluster reads. Everything else passes through unchanged.

export interface EndpointJson {
  readonly NetworkID?: string;
  readonly IPAddress?: string;
}

export interface NetworkSettingsJson {
  readonly Networks?: Readonly<Record<string, EndpointJson>> | null;
}

export interface PortBindingJson {
  readonly HostIp?: string;
  readonly HostPort?: string;
}

export interface HostConfigJson {
  readonly NetworkMode?: string;
  readonly MemoryReservation?: number;
  readonly PortBindings?: Readonly<Record<string, readonly PortBindingJson[] | null>> | null;
  readonly Dns?: readonly string[] | null;
  readonly DnsSearch?: readonly string[] | null;
  readonly DnsOptions?: readonly string[] | null;
}

/** An entry of `GET /containers/json`. */
export interface ContainerSummary {
  readonly Id: string;
  readonly Names: readonly string[] | null;
  /** Seconds since the epoch. */
  readonly Created: number;
  readonly State: string;
  readonly Labels: Readonly<Record<string, string>> | null;
  readonly SizeRw?: number;
  readonly HostConfig?: HostConfigJson;
  readonly NetworkSettings?: NetworkSettingsJson | null;
}

/** The reply of `GET /containers/{id}/json`. */
export interface ContainerInspection {
  readonly Id: string;
  readonly Name: string;
  /** RFC 3339. */
  readonly Created: string;
  readonly State: { readonly Status: string; readonly Running: boolean };
  readonly Config: {
    readonly Labels: Readonly<Record<string, string>> | null;
    readonly Env?: readonly string[] | null;
  };
  readonly HostConfig: HostConfigJson;
  readonly NetworkSettings?: NetworkSettingsJson | null;
}

/** The reply of `GET /volumes/{name}`. */
export interface VolumeJson {
  readonly Name: string;
  readonly Driver: string;
  readonly Labels: Readonly<Record<string, string>> | null;
  readonly Options: Readonly<Record<string, string>> | null;
  /** Only in the reply of `GET /system/df`. */
  readonly UsageData?: { readonly Size: number; readonly RefCount: number } | null;
}
