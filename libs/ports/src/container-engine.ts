import type {
  ContainerSpec,
  DnsConfig,
  LogDriver,
  Mount,
  NodeDescription,
  Platform,
  PortConfig,
  ResourceRequirements,
  VolumeOptions,
} from '@skep/contracts';

/** How an engine call failed. `temporary`: the same call may work later; `terminal`: it won't. */
export class EngineError extends Error {
  override readonly name = 'EngineError';
  readonly code: 'not-found' | 'conflict' | 'invalid' | 'unavailable' | 'image-not-found' | 'pull-failed' | 'failed';
  readonly retry: 'temporary' | 'terminal';

  constructor(code: EngineError['code'], message: string, retry: EngineError['retry'], options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.retry = retry;
  }
}

/** A network of the engine to join, with the address to have there. */
export interface ContainerNetwork {
  readonly name: string;
  /** IPv4; empty lets the engine choose. */
  readonly address: string;
  /** Absent: none, or the engine's choice in a network that has IPv6. */
  readonly ipv6Address?: string;
  /** Absent: 02:42 and the four bytes of the address. Only a container's first network may have another. */
  readonly macAddress?: string;
}

/** A file that the worker made for one container. */
export interface MountedFile {
  /** Absolute path on the node. */
  readonly source: string;
  /** Absolute path in the container. */
  readonly target: string;
  /** Other containers mount it too. */
  readonly isShared?: boolean;
}

export interface FileOwner {
  readonly uid: number;
  readonly gid: number;
}

/** Everything needed to create a task's container. */
export interface ContainerCreation {
  readonly name: string;
  readonly spec: ContainerSpec;
  /** What the engine enforces of them: the limits, and the memory reservation as a soft one. */
  readonly resources?: ResourceRequirements;
  /** Absent: the engine's default. */
  readonly logDriver?: LogDriver;
  /** Added to the spec's labels; wins over them. */
  readonly labels: Readonly<Record<string, string>>;
  readonly env: readonly string[];
  /** Its task replaces one that has run on this node, so the volumes that they share are initialised. */
  readonly hasRunBefore?: boolean;
  /** The first is eth0 and has the default route; the others must be internal. Empty: no network. */
  readonly networks: readonly ContainerNetwork[];
  /** Secrets and configs: mounted read-only, and under SELinux labelled for this container alone. */
  readonly files?: readonly MountedFile[];
  /** Volumes that the container keeps in use without seeing them. Only for engines that have no subpaths. */
  readonly heldVolumes?: readonly Mount[];
  /** Absolute path of a file to mount at /etc/resolv.conf, in the same way. */
  readonly resolvConf?: string;
  /** Ports bound straight to the host: publish mode `host`. */
  readonly hostPorts: readonly {
    readonly protocol: 'tcp' | 'udp' | 'sctp';
    readonly containerPort: number;
    /** 0 leaves the choice to the engine. */
    readonly hostPort: number;
    /** IPv4; absent for every address. */
    readonly hostAddress?: string;
  }[];
}

export interface ContainerInspection {
  readonly id: string;
  /** Their names, by target. Absent when there are none. */
  readonly anonymousVolumes?: Readonly<Record<string, string>>;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly image: string;
  readonly status: 'created' | 'running' | 'paused' | 'restarting' | 'removing' | 'exited' | 'dead';
  readonly pid: number;
  readonly exitCode: number;
  /** The engine's own words when it could not start it; else empty. */
  readonly error: string;
  readonly oomKilled: boolean;
  readonly health: 'none' | 'starting' | 'healthy' | 'unhealthy';
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  /** A name or a number, from its spec or its image. Absent: SIGTERM. */
  readonly stopSignal?: string;
  /** Engine network name -> the IPv4 address there. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Engine network name -> further names of the container there: its aliases and its host name. */
  readonly aliases?: Readonly<Record<string, readonly string[]>>;
  /** Links on user-defined networks: alias -> the container's name, both in lower case. Absent: none. */
  readonly links?: Readonly<Record<string, string>>;
  /** The file on the node that the container sees as /etc/resolv.conf; empty or absent unless the engine made it. */
  readonly resolvConfPath?: string;
  /** Engine network name -> the MAC address there, while it runs. Absent: none is known. */
  readonly macAddresses?: Readonly<Record<string, string>>;
  /** What its creator said of names (docker run --dns). Absent: not known. */
  readonly dns?: DnsConfig;
  /** TCP ports that its image or its creator names as those of its program; absent when there are none. */
  readonly exposedPorts?: readonly number[];
  /** Where it has volumes of the engine, named or not; absent when it has none. */
  readonly volumeTargets?: readonly string[];
  /** Ports bound on the host while it runs; absent when there are none. */
  readonly hostPorts?: readonly PortConfig[];
  /** Engine network name -> the IPv6 address there, for networks that have any. Absent: none has. */
  readonly ipv6Addresses?: Readonly<Record<string, string>>;
}

/** From the engine's last 256 events. */
export interface SignalHistory {
  /** By number. */
  readonly signals: readonly string[];
  /** A `docker stop` or `docker restart` has ended it. */
  readonly wasStopped: boolean;
}

export interface EngineReach {
  /** `interrupted`: the engine is not heard any more. `resynchronise`: it is again, and may have forgotten events. */
  readonly action: 'interrupted' | 'resynchronise';
  /** With `interrupted`: it had `live-restore`, so a shutdown has left its containers running. */
  readonly keepsContainers?: boolean;
}

export interface EngineEvent {
  /** `kill` is any signal to its first process; it may be told of after what the signal brings about. */
  readonly action: 'create' | 'start' | 'kill' | 'die' | 'oom' | 'destroy' | 'health' | 'rename' | 'pause' | 'unpause';
  readonly containerId: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly timeNano: bigint;
  /** Of `die`: what its process has ended with. */
  readonly exitCode?: number;
}

/** Something has changed about who is on the engine's networks. */
export interface NetworkChange {
  /** Names of networks that are no more. */
  readonly removed: readonly string[];
}

/** Told of bytes that have come and bytes that were unpacked, added up, as often as the engine tells. */
export type PullProgress = (pulledBytes: number) => void;

/**
 * The local container engine. Every verb is idempotent: what is already so counts as success, and the caller may repeat
 * it after a crash at any line. Rejects with EngineError.
 */
export interface ContainerEngine {
  describe(signal: AbortSignal): Promise<Omit<NodeDescription, 'hostname'> & { readonly hostname: string }>;
  /** The id of the image on this node; undefined when it is not here. */
  findImage(image: string, signal: AbortSignal): Promise<string | undefined>;
  /** Where the image runs without emulation. Empty when it is not here, or the engine does not say. */
  findImagePlatforms(image: string, signal: AbortSignal): Promise<readonly Platform[]>;
  /**
   * `image-not-found` (terminal) when the registry refuses, `pull-failed` (temporary) when it can't be reached, breaks
   * off or stands still.
   */
  pullImage(image: string, registryAuth: string, signal: AbortSignal, onProgress?: PullProgress): Promise<void>;
  listImages(signal: AbortSignal): Promise<readonly EngineImage[]>;
  /**
   * Takes away one name of an image, and the image with its last one. Never by force: `conflict` while a container uses
   * it, whoever made that, or when the engine would take another name with it.
   */
  removeImage(reference: string, signal: AbortSignal): Promise<void>;
  /** Of the disk that the images are on. */
  diskUsage(signal: AbortSignal): Promise<DiskUsage>;
  /** The node's ids of a container's root, which the ids of its other users count from: 0 unless users are remapped. */
  containerRoot(signal: AbortSignal): Promise<FileOwner>;
  /**
   * Returns the id; that of the present container when one of this name and task label exists. `invalid` (terminal)
   * names an option that the engine is too old to honour.
   */
  createContainer(creation: ContainerCreation, signal: AbortSignal): Promise<string>;
  startContainer(id: string, signal: AbortSignal): Promise<void>;
  /** Stop signal, then a kill after the grace period. Resolves when it no longer runs. */
  stopContainer(id: string, gracePeriodMs: number, signal: AbortSignal): Promise<void>;
  killContainer(id: string, signal: AbortSignal): Promise<void>;
  /** Rejects if the container is not paused. */
  unpauseContainer(id: string, signal: AbortSignal): Promise<void>;
  removeContainer(id: string, signal: AbortSignal): Promise<void>;
  inspectContainer(id: string, signal: AbortSignal): Promise<ContainerInspection | undefined>;
  /** The driver, options and labels of a volume; undefined when the engine has none of this name. */
  inspectVolume(name: string, signal: AbortSignal): Promise<VolumeOptions | undefined>;
  /** What a container uses; undefined of one that does not run, or is not there. Quick: waits for no second look. */
  measureContainer(id: string, signal: AbortSignal): Promise<ContainerUsage | undefined>;
  /** Containers that carry this label, running or not. */
  listContainers(
    label: { readonly name: string; readonly value?: string },
    signal: AbortSignal,
  ): Promise<readonly ContainerInspection[]>;
  /**
   * Events of containers that carry the label, from now on, without a gap over reconnections, of which it tells too.
   * Ends when the signal aborts.
   */
  events(label: string, signal: AbortSignal): AsyncIterable<EngineEvent | EngineReach>;
  logs(
    id: string,
    options: {
      readonly follow: boolean;
      readonly tail?: number;
      readonly sinceMs?: number;
      readonly details?: boolean;
    },
    signal: AbortSignal,
  ): AsyncIterable<{
    readonly stream: 'stdout' | 'stderr';
    readonly timestampMs: number;
    readonly data: Uint8Array;
    /** The log driver's attributes as the engine encodes them, when they were asked for. */
    readonly details?: string;
  }>;
  /**
   * Creates a bridge network on an existing bridge interface, or leaves the one of this name as it is when it agrees.
   */
  ensureNetwork(network: EngineNetwork, signal: AbortSignal): Promise<void>;
  removeNetwork(name: string, signal: AbortSignal): Promise<void>;
  /**
   * Ids of the running containers on a network; none on one that is not there. `withJoining` adds a placeholder for
   * each endpoint that has no container yet.
   */
  networkContainers(
    name: string,
    signal: AbortSignal,
    options?: { readonly withJoining: boolean },
  ): Promise<readonly string[]>;
  /** Joins a container, running or not, to a network. The engine chooses the address. */
  connectContainer(network: string, container: string, aliases: readonly string[], signal: AbortSignal): Promise<void>;
  /** Takes a container out of a network. */
  disconnectContainer(network: string, container: string, signal: AbortSignal): Promise<void>;
  /**
   * Tells whenever a container joined or left any network of the engine or networks were removed, or that may have been
   * missed. Names of removed networks are a hint: one may be left out. Ends when the signal aborts.
   */
  networkChanges(signal: AbortSignal): AsyncIterable<NetworkChange>;
  /**
   * For a container that ended while nobody followed the events: whether the engine has sent it a stop signal, as at
   * a shutdown. Also true if that cannot be told. `wasKept`: it ended during an outage that began with `live-restore`.
   */
  mayHaveStopped(container: ContainerInspection, signal: AbortSignal, wasKept?: boolean): Promise<boolean>;
  /** Whether the engine has recorded that somebody sent the container a signal. Undefined if that cannot be read. */
  wasSignalled(containerId: string, signal: AbortSignal): Promise<boolean | undefined>;
  /** For a container that has just ended. It takes a second, because the engine reports a stop after the exit. */
  signalHistory(containerId: string, signal: AbortSignal): Promise<SignalHistory>;
  listNetworks(
    label: string,
    signal: AbortSignal,
  ): Promise<readonly { readonly name: string; readonly labels: Readonly<Record<string, string>> }[]>;
}

/** One look at what a container uses. */
export interface ContainerUsage {
  /** CPU time since it was started, in billionths of a second. */
  readonly cpuNanos: number;
  /** Without page cache that could be given back. */
  readonly memoryBytes: number;
  /** Totals of all interfaces but loopback. Absent if unknown, as on the host's network. */
  readonly traffic?: { readonly receivedBytes: number; readonly sentBytes: number };
}

/** One image of the engine. */
export interface EngineImage {
  readonly id: string;
  /** name:tag and name@digest. */
  readonly references: readonly string[];
  readonly sizeBytes: number;
}

export interface DiskUsage {
  readonly usedBytes: number;
  readonly totalBytes: number;
}

export interface EngineNetwork {
  readonly name: string;
  readonly bridge: string;
  readonly subnet: string;
  readonly gateway: string;
  /** CIDR within the subnet that the engine gives addresses from by itself. Absent: the whole subnet. */
  readonly ipRange?: string;
  /** Absent: IPv4 only. */
  readonly ipv6?: { readonly subnet: string; readonly gateway: string; readonly ipRange?: string };
  readonly internal: boolean;
  /** The engine is not to drop what is routed to ports that it has not published: the caller's own rules filter. */
  readonly isUnfiltered?: boolean;
  readonly mtuBytes: number;
  readonly labels: Readonly<Record<string, string>>;
  /** Further options of the bridge driver. */
  readonly options: Readonly<Record<string, string>>;
}
