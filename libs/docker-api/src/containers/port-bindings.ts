import type { StandalonePort } from '@skep/contracts';
import { DockerError } from '../docker-error.ts';
import type { BodyFields } from './body-fields.ts';
import type { HostConfigJson, PortBindingJson } from './engine-json.ts';

type PortBindings = Record<string, PortBindingJson[]>;

/**
 * The ports that a create publishes, without their numbers. With `PublishAllPorts`, that includes every port that the
 * request or the image (`exposedByImage`) exposes.
 */
export function requestedPorts(body: BodyFields, exposedByImage: readonly string[]): StandalonePort[] {
  const hostConfig = body.object('HostConfig');
  // The engine ignores or refuses port bindings in these modes.
  if (/^(host$|none$|container:)/.test(hostConfig.text('NetworkMode'))) return [];
  const bindings = hostConfig.object('PortBindings');
  const ports = bindings.keys.flatMap((key): StandalonePort[] => {
    const given = bindings.objects(key).map((binding) => {
      return { ...parsePort(key), hostAddress: hostAddressOf(binding), hostPort: binding.text('HostPort') };
    });
    // The engine takes an empty list for one binding with a dynamic port.
    return given.length > 0 || !Array.isArray(bindings.json[key]) ? given : [{ ...parsePort(key), hostPort: '' }];
  });
  if (!hostConfig.flag('PublishAllPorts')) return ports;
  const bound = new Set(ports.map(keyOf));
  const exposed = [...body.object('ExposedPorts').keys, ...exposedByImage].map(parsePort);
  return [
    ...ports,
    ...new Map(exposed.filter((port) => !bound.has(keyOf(port))).map((port) => [keyOf(port), port])).values(),
  ];
}

/** The host ports that these bindings name. A range names all of its ports, since any of them may be chosen. */
export function namedHostPorts(ports: readonly StandalonePort[]): Pick<StandalonePort, 'protocol' | 'publishedPort'>[] {
  return [...Map.groupBy(ports, ({ protocol }) => protocol)].flatMap(([protocol, own]) => {
    const isNamed = new Uint8Array(65_536);
    for (const text of new Set(own.map(({ hostPort = '' }) => hostPort))) {
      const [first = 0, last = first] = text.split('-', 2).map(Number);
      isNamed.fill(1, first, last + 1);
    }
    return [...isNamed.keys()].filter((port) => isNamed[port]).map((publishedPort) => ({ protocol, publishedPort }));
  });
}

/** `HostConfig.PortBindings` with the numbers that the cluster chose. */
export function engineBindings(hostConfig: BodyFields, ports: readonly StandalonePort[]): PortBindings {
  const given = hostConfig.object('PortBindings');
  const entries = [...Map.groupBy(ports, keyOf)].map(([key, own]) => {
    const asked = given.objects(key);
    const list = own.map((port, index) => {
      // "0.0.0.0" and "" differ for the engine: the second includes IPv6.
      const written = asked[index];
      const HostIp =
        written !== undefined && hostAddressOf(written) === port.hostAddress
          ? written.text('HostIp')
          : port.hostAddress;
      return { HostIp, HostPort: String(port.publishedPort) };
    });
    return [key, list] as const;
  });
  return Object.fromEntries(entries);
}

/** The reverse, for inspect: clients compare `HostConfig.PortBindings` with what they asked for. */
export function clientBindings(
  bindings: HostConfigJson['PortBindings'],
  ports: readonly StandalonePort[],
): PortBindings {
  const byNumber = Map.groupBy(ports, (port) => `${keyOf(port)} ${port.publishedPort}`);
  const entries = Object.entries(bindings ?? {}).map(([key, list]) => {
    const restored = (list ?? []).flatMap((binding) => {
      const port = byNumber.get(`${key} ${binding.HostPort}`)?.[0];
      if (port === undefined) return [binding];
      return port.hostPort === undefined ? [] : [{ ...binding, HostPort: port.hostPort }];
    });
    return [key, restored] as const;
  });
  return Object.fromEntries(entries.filter(([, list]) => list.length > 0));
}

function hostAddressOf(binding: BodyFields): string {
  const address = binding.text('HostIp');
  return address === '0.0.0.0' ? '' : address;
}

function parsePort(key: string): StandalonePort {
  const [, number, protocol = 'tcp'] = /^(\d{1,5})(?:\/(tcp|udp|sctp))?$/i.exec(key) ?? [];
  const targetPort = Number(number);
  if (!(targetPort >= 1 && targetPort <= 65_535)) throw new DockerError(400, `invalid port specification: "${key}"`);
  return {
    protocol: protocol.toLowerCase() as StandalonePort['protocol'],
    targetPort,
    publishedPort: 0,
    hostAddress: '',
  };
}

function keyOf({ targetPort, protocol }: StandalonePort): string {
  return `${targetPort}/${protocol}`;
}
