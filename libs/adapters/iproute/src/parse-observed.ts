import type {
  ContainerDevice,
  ForwardingEntry,
  Neighbour,
  ObservedAddress,
  ObservedLink,
  ObservedRoute,
  PolicyRule,
} from './observed.ts';

// iproute2 omits fields that do not apply, so the parsers tolerate missing fields and skip unrelated entries.

type Json = Record<string, unknown>;

/** Reads `ip -j -d link show`. */
export function parseLinks(json: string): ObservedLink[] {
  return parseArray(json).map((link) => {
    const info = objectOf(link['linkinfo']);
    const data = objectOf(info['info_data']);
    const slave = objectOf(info['info_slave_data']);
    const kind = textOf(info['info_kind']);
    const master = textOf(link['master']);
    return {
      name: textOf(link['ifname']),
      index: numberOf(link['ifindex']),
      kind,
      mac: textOf(link['address']),
      mtuBytes: numberOf(link['mtu']),
      isUp: Array.isArray(link['flags']) && link['flags'].includes('UP'),
      ...(master === '' ? {} : { master }),
      ...(kind === 'veth' && link['link_netnsid'] !== undefined ? { isPeerElsewhere: true } : {}),
      ...(kind === 'vxlan' ? { vxlan: parseVxlan(data) } : {}),
      ...(kind === 'bridge' ? parseBridge(data) : {}),
      ...(info['info_slave_kind'] === 'bridge' ? { port: parseBridgePort(slave) } : {}),
    };
  });
}

function parseBridge(data: Json): Pick<ObservedLink, 'callsIptables' | 'callsIp6tables'> {
  return {
    callsIptables: numberOf(data['nf_call_iptables']) === 1,
    callsIp6tables: numberOf(data['nf_call_ip6tables']) === 1,
  };
}

function parseBridgePort(data: Json): NonNullable<ObservedLink['port']> {
  return { hairpin: data['hairpin'] === true, learns: data['learning'] === true, isolated: data['isolated'] === true };
}

function parseVxlan(data: Json): NonNullable<ObservedLink['vxlan']> {
  return {
    vni: numberOf(data['id']),
    local: textOf(data['local']),
    port: numberOf(data['port']),
    learns: data['learning'] === true,
    proxies: data['proxy'] === true,
  };
}

/** Reads `ip -j address show` of a container's network namespace. */
export function parseContainerDevices(json: string): ContainerDevice[] {
  return parseArray(json).flatMap((link): ContainerDevice[] => {
    const peerIndex = numberOf(link['link_index']);
    if (peerIndex === 0) return [];
    const addresses = Array.isArray(link['addr_info']) ? (link['addr_info'] as Json[]) : [];
    return [
      {
        name: textOf(link['ifname']),
        peerIndex,
        mtuBytes: numberOf(link['mtu']),
        addresses: addresses.filter((one) => one['family'] === 'inet').map((one) => textOf(one['local'])),
      },
    ];
  });
}

/** Reads `ip -j address show`. */
export function parseAddresses(json: string): ObservedAddress[] {
  return parseArray(json).flatMap((link) => {
    const addresses = Array.isArray(link['addr_info']) ? (link['addr_info'] as Json[]) : [];
    return addresses
      .filter((address) => address['family'] === 'inet' || isGlobalIpv6(address))
      .map((address) => ({
        device: textOf(link['ifname']),
        address: textOf(address['local']),
        prefixLength: numberOf(address['prefixlen']),
      }));
  });
}

function isGlobalIpv6(address: Json): boolean {
  return address['family'] === 'inet6' && address['scope'] === 'global';
}

/** Reads `bridge -j fdb show`. */
export function parseForwarding(json: string): ForwardingEntry[] {
  return parseArray(json).flatMap((entry): ForwardingEntry[] => {
    const device = textOf(entry['ifname']);
    const mac = textOf(entry['mac']);
    const destination = textOf(entry['dst']);
    const isSelf = Array.isArray(entry['flags']) && entry['flags'].includes('self');
    if (isSelf && destination !== '') return [{ device, mac, table: 'tunnel', destination }];
    if (!isSelf && entry['state'] === 'static') return [{ device, mac, table: 'bridge', destination: '' }];
    return [];
  });
}

/** Reads `ip -j neighbour show nud permanent`. */
export function parseNeighbours(json: string): Neighbour[] {
  return parseArray(json)
    .filter((entry) => typeof entry['lladdr'] === 'string')
    .map((entry) => ({
      device: textOf(entry['dev']),
      address: textOf(entry['dst']),
      mac: textOf(entry['lladdr']),
    }));
}

/** Reads `ip -j route show table all`. */
export function parseRoutes(json: string): ObservedRoute[] {
  return parseArray(json).map((route) => ({
    destination: textOf(route['dst']),
    gateway: textOf(route['gateway']),
    device: textOf(route['dev']),
    table: textOf(route['table']) || 'main',
  }));
}

/** Reads `ip -j -d rule show`. */
export function parseRules(json: string): PolicyRule[] {
  return parseArray(json).map((rule) => {
    const words: string[] = [];
    if ('not' in rule) words.push('not');
    if (textOf(rule['fwmark']) !== '') words.push('fwmark', markOf(rule));
    if (typeof rule['goto'] === 'number') words.push('goto', String(rule['goto']));
    else if ('nop' in rule) words.push('nop');
    else words.push('lookup', textOf(rule['table']));
    if (rule['protocol'] === 'kernel') words.push('protocol', 'kernel');
    return { preference: numberOf(rule['priority']), selector: words.join(' ') };
  });
}

function markOf(rule: Json): string {
  const mask = textOf(rule['fwmask']);
  return mask === '' ? textOf(rule['fwmark']) : `${textOf(rule['fwmark'])}/${mask}`;
}

function parseArray(json: string): Json[] {
  if (json.trim() === '') return [];
  const parsed: unknown = JSON.parse(json);
  // `bridge` prints an empty object per entry that a filter leaves out.
  return Array.isArray(parsed) ? parsed.map(objectOf) : [];
}

function objectOf(value: unknown): Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Json) : {};
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function numberOf(value: unknown): number {
  return typeof value === 'number' ? value : 0;
}
