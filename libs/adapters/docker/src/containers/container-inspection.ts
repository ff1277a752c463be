import type { PortConfig } from '@skep/contracts';
import type { ContainerInspection } from '@skep/ports';
import { isAnonymousName } from '@skep/objects';
import type { ContainerJson, PortBindingJson } from '../api/engine-json.ts';
import { HELD_VOLUMES_PATH } from './mount-body.ts';

const STATUSES: readonly ContainerInspection['status'][] = [
  'created',
  'running',
  'paused',
  'restarting',
  'removing',
  'exited',
  'dead',
];
const HEALTHS: readonly ContainerInspection['health'][] = ['none', 'starting', 'healthy', 'unhealthy'];
const SHORT_ID_LENGTH = 12;
const DEFAULT_HEALTH_RETRIES = 3;

/**
 * The engine marks a container as unhealthy when it is paused, and until the first successful probe after that. Such a
 * container has not failed its check: its health is undecided.
 */
function healthOf({ State: state, Config: config }: ContainerJson): ContainerInspection['health'] {
  const health = HEALTHS.find((one) => one === state?.Health?.Status) ?? 'none';
  const retries = config?.Healthcheck?.Retries || DEFAULT_HEALTH_RETRIES;
  const isLive = state?.Status === 'running' || state?.Status === 'paused';
  return health === 'unhealthy' && isLive && (state.Health?.FailingStreak ?? retries) < retries ? 'starting' : health;
}

/** Converts Docker's inspection of a container to the port's type. An unknown status counts as dead. */
export function toInspection(json: ContainerJson): ContainerInspection {
  const state = json.State ?? {};
  const networks = json.NetworkSettings?.Networks ?? {};
  const addresses: Record<string, string> = {};
  const ipv6Addresses: Record<string, string> = {};
  const macAddresses: Record<string, string> = {};
  const aliases: Record<string, readonly string[]> = {};
  for (const [name, endpoint] of Object.entries(networks)) {
    addresses[name] = endpoint.IPAddress || endpoint.IPAMConfig?.IPv4Address || '';
    if (endpoint.MacAddress) macAddresses[name] = endpoint.MacAddress.toLowerCase();
    // Below API 1.45 the aliases include the host name and the short id. The leader adds the short id itself.
    const others = (endpoint.DNSNames ?? []).filter((one) => `/${one}` !== json.Name);
    const names = [...new Set([...(endpoint.Aliases ?? []), ...others])];
    const given = names.filter((alias) => alias !== json.Id?.slice(0, SHORT_ID_LENGTH));
    if (given.length > 0) aliases[name] = given;
    const ipv6Address = endpoint.GlobalIPv6Address || endpoint.IPAMConfig?.IPv6Address || '';
    if (ipv6Address !== '') ipv6Addresses[name] = ipv6Address;
  }
  const links = Object.values(networks).flatMap(({ Links }) =>
    (Links ?? []).map((link) => {
      const [name = '', alias = name] = link.toLowerCase().replace(/^\//, '').split(':');
      return [alias, name] as const;
    }),
  );
  const ports = json.NetworkSettings?.Ports ?? {};
  const hostPorts = toHostPorts(ports);
  const { Dns: nameservers, DnsSearch: search, DnsOptions: options } = json.HostConfig ?? {};
  // The engine lists them while the container runs, bound or not.
  const exposedPorts = Object.keys(ports).flatMap((key) => (key.endsWith('/tcp') ? Number.parseInt(key, 10) : []));
  // If the container mounts its own resolv.conf, ResolvConfPath is that mount's source, and not the engine's file.
  const mountsResolvConf = json.Mounts?.some(({ Destination }) => Destination === '/etc/resolv.conf') === true;
  const volumeTargets = (json.Mounts ?? []).flatMap(({ Type, Destination }) =>
    Type === 'volume' && !Destination?.startsWith(HELD_VOLUMES_PATH) ? (Destination ?? []) : [],
  );
  const anonymous = (json.Mounts ?? []).flatMap(({ Name = '', Destination = '' }) =>
    isAnonymousName(Name) ? [[Destination, Name] as const] : [],
  );
  return {
    id: json.Id ?? '',
    name: (json.Name ?? '').replace(/^\//, ''),
    labels: json.Config?.Labels ?? {},
    image: json.Config?.Image ?? '',
    status: STATUSES.find((status) => status === state.Status) ?? 'dead',
    pid: state.Pid ?? 0,
    exitCode: state.ExitCode ?? 0,
    error: state.Error ?? '',
    oomKilled: state.OOMKilled ?? false,
    health: healthOf(json),
    startedAtMs: parseEngineTime(state.StartedAt),
    finishedAtMs: parseEngineTime(state.FinishedAt),
    ...(json.Config?.StopSignal ? { stopSignal: json.Config.StopSignal } : {}),
    addresses,
    ...(Object.keys(aliases).length === 0 ? {} : { aliases }),
    ...(links.length === 0 ? {} : { links: Object.fromEntries(links) }),
    ...(json.ResolvConfPath === undefined || mountsResolvConf ? {} : { resolvConfPath: json.ResolvConfPath }),
    dns: { nameservers: nameservers ?? [], search: search ?? [], options: options ?? [] },
    ...(exposedPorts.length === 0 ? {} : { exposedPorts }),
    ...(anonymous.length === 0 ? {} : { anonymousVolumes: Object.fromEntries(anonymous) }),
    ...(volumeTargets.length === 0 ? {} : { volumeTargets: volumeTargets.sort() }),
    ...(hostPorts.length === 0 ? {} : { hostPorts }),
    ...(Object.keys(macAddresses).length === 0 ? {} : { macAddresses }),
    ...(Object.keys(ipv6Addresses).length === 0 ? {} : { ipv6Addresses }),
  };
}

/** The ports bound on the host. Bindings to "::" are skipped, since the engine lists each for 0.0.0.0 too. */
function toHostPorts(ports: Readonly<Record<string, readonly PortBindingJson[] | null>>): PortConfig[] {
  return Object.entries(ports).flatMap(([key, bindings]) => {
    const [target, name] = key.split('/');
    const protocol = name === 'udp' || name === 'sctp' ? name : 'tcp';
    return (bindings ?? []).flatMap(({ HostIp: address = '', HostPort: published = '' }): PortConfig[] => {
      if (address === '::') return [];
      const where = address === '' || address === '0.0.0.0' ? {} : { hostAddress: address };
      const bound = { name: '', protocol, targetPort: Number(target), publishedPort: Number(published) } as const;
      return [{ ...bound, publishMode: 'host', ...where }];
    });
  });
}

/** RFC 3339 with nanoseconds to milliseconds; Go's zero time, and anything unreadable, to 0. */
export function parseEngineTime(text: string | undefined): number {
  const parsed = Date.parse(text ?? '');
  return Number.isNaN(parsed) || parsed < 0 ? 0 : parsed;
}
