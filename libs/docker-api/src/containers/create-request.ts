import type { Network, StandalonePort, StandaloneSpec } from '@skep/contracts';
import { withStartupDns } from '@skep/objects';
import { DockerError } from '../docker-error.ts';
import { BodyFields, type JsonObject } from './body-fields.ts';
import { type Endpoint, isPredefinedMode, readEndpoint } from './container-networks.ts';
import type { HostConfigJson } from './engine-json.ts';
import { engineBindings, requestedPorts } from './port-bindings.ts';

const NAME = /^\/?([a-zA-Z0-9][a-zA-Z0-9_.-]+)$/;
const PLACEMENT_VARIABLE = /^(constraint|affinity):(.*)$/s;
/** From this API version on, a MAC address belongs to an endpoint and not to the container. */
const ENDPOINT_MAC_API = 44;
/** Before this API version, an engine may forward no DNS queries from internal networks. See `withStartupDns`. */
const INTERNAL_DNS_API = 45;
/** The most host port ranges of a request. Each is searched for a free port. */
const HOST_RANGES_MAX = 32;
const LABELS_MAX = 10_000;
/** Of mounts, networks, constraints and other containers. Each is looked up on every node. */
const REFERENCES_MAX = 256;

/** A container's name without its slash. Throws DockerError with the engine's text. */
export function parseContainerName(text: string): string {
  const name = NAME.exec(text)?.[1];
  if (name !== undefined) return name;
  throw new DockerError(400, `Invalid container name (${text}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed`);
}

/** Limits reserve nothing, as on one host. A container has no setting that reserves CPU. */
export function reservationsOf(config: HostConfigJson): Pick<StandaloneSpec, 'nanoCpus' | 'memoryBytes'> {
  return { nanoCpus: 0, memoryBytes: Math.max(config.MemoryReservation ?? 0, 0) };
}

/** The body of a container create: what placement needs from it, and what the engine gets. Throws DockerError. */
export class CreateRequest {
  readonly image: string;
  /** What the network mode names. */
  readonly mode: Endpoint;
  /** The network of the network mode first. */
  readonly endpoints: readonly Endpoint[];
  readonly constraints: readonly string[];
  /** Names of named volumes. */
  readonly volumes: readonly string[];
  readonly volumeDrivers: readonly string[];
  /** The images that are mounted. */
  readonly mountedImages: readonly string[];
  readonly logDriver: string;
  /** 0 for no limit. */
  readonly nanoCpusLimit: number;
  readonly hasBindMount: boolean;
  readonly publishesAll: boolean;
  /** Containers that must be on the same node. */
  readonly neighbours: readonly string[];
  private readonly body: BodyFields;
  private readonly hostConfig: BodyFields;

  constructor(json: unknown, networks: readonly Network[]) {
    this.body = new BodyFields(json);
    this.hostConfig = this.body.object('HostConfig');
    this.image = this.body.text('Image');
    if (this.image === '') throw new DockerError(400, 'invalid request: Image is required to create a container');
    const mode = readEndpoint(networks, this.hostConfig.text('NetworkMode'), new BodyFields({}));
    this.mode = mode;
    const configs = this.body.object('NetworkingConfig').object('EndpointsConfig');
    limit(this.body.object('Labels').keys, 'labels', LABELS_MAX);
    limit(configs.keys, 'networks');
    this.endpoints = endpointsOf(configs, mode, networks);
    const { constraints, affinities } = placementOf(this.body.texts('Env'));
    this.constraints = limit(constraints, 'constraints');
    this.neighbours = limit([...new Set([...affinities, ...neighboursOf(this.hostConfig)])], 'links to containers');
    const mounts = limit(mountsOf(this.hostConfig), 'mounts');
    this.volumes = [
      ...new Set(mounts.flatMap(({ type, source }) => (type === 'volume' && source !== '' ? [source] : []))),
    ];
    this.volumeDrivers = [...new Set(mounts.flatMap(({ driver }) => (driver === '' ? [] : [driver])))];
    this.nanoCpusLimit = this.hostConfig.integer('NanoCpus');
    this.hasBindMount = mounts.some(({ type }) => type === 'bind');
    this.mountedImages = [...new Set(mounts.flatMap(({ type, source }) => (type === 'image' ? [source] : [])))];
    this.publishesAll = this.hostConfig.flag('PublishAllPorts');
    this.logDriver = this.hostConfig.object('LogConfig').text('Type');
  }

  get labels(): Readonly<Record<string, string>> {
    return this.body.textMap('Labels');
  }

  /** The labels that mounts give to the volumes that they create. */
  get volumeLabels(): readonly Readonly<Record<string, string>>[] {
    return this.hostConfig.objects('Mounts').map((mount) => mount.object('VolumeOptions').textMap('Labels'));
  }

  spec(exposedByImage: readonly string[]): StandaloneSpec {
    const variables = this.body.texts('Env').filter((entry) => PLACEMENT_VARIABLE.test(entry));
    const ports = requestedPorts(this.body, exposedByImage);
    const ranges = ports.flatMap(({ protocol, hostPort }) =>
      hostPort?.includes('-') ? `${protocol} ${hostPort}` : [],
    );
    limit([...new Set(ranges)], 'ranges from which to choose a host port', HOST_RANGES_MAX);
    return {
      image: this.image,
      labels: this.labels,
      ports,
      volumes: this.volumes,
      ...reservationsOf({ MemoryReservation: this.hostConfig.integer('MemoryReservation') }),
      ...(variables.length > 0 && { placement: { variables: [...new Set(variables)] } }),
    };
  }

  /** For an engine that serves API 1.`apiMinor`. It has the first endpoint only; the caller connects the others. */
  engineBody(ports: readonly StandalonePort[], apiMinor: number): JsonObject {
    const { body, hostConfig } = this;
    const [first] = this.endpoints;
    const env = body.texts('Env');
    const keptEnv = env.filter((entry) => !PLACEMENT_VARIABLE.test(entry));
    const mac = new BodyFields(first?.settings).text('MacAddress');
    return {
      ...body.json,
      ...(keptEnv.length < env.length && { Env: keptEnv }),
      ...(mac !== '' && apiMinor < ENDPOINT_MAC_API && { MacAddress: mac }),
      HostConfig: {
        ...hostConfig.json,
        ...(this.mode.name !== '' && { NetworkMode: this.mode.name }),
        ...(ports.length > 0 && { PortBindings: engineBindings(hostConfig, ports) }),
        ...this.startupDns(apiMinor < INTERNAL_DNS_API),
      },
      NetworkingConfig: { EndpointsConfig: first === undefined ? {} : { [first.name]: first.settings } },
    };
  }

  private startupDns(hasFallback: boolean): HostConfigJson {
    const gateway = this.endpoints.find(({ network }) => network !== undefined)?.network?.gateway;
    if (gateway === undefined) return {};
    const [nameservers = [], search = [], options = []] = ['Dns', 'DnsSearch', 'DnsOptions'].map((key) =>
      this.hostConfig.texts(key),
    );
    const dns = withStartupDns({ nameservers, search, options }, gateway, hasFallback);
    return { Dns: dns.nameservers, DnsSearch: dns.search, DnsOptions: dns.options };
  }
}

function limit<T>(items: readonly T[], what: string, countMax = REFERENCES_MAX): readonly T[] {
  if (items.length <= countMax) return items;
  throw new DockerError(400, `invalid request: the container has more than ${countMax} ${what}. Give it fewer.`);
}

function endpointsOf(configs: BodyFields, mode: Endpoint, networks: readonly Network[]): Endpoint[] {
  const listed = configs.keys.map((reference) => readEndpoint(networks, reference, configs.object(reference)));
  const others = listed.filter(({ name }) => name !== mode.name);
  const own = listed.find(({ name }) => name === mode.name) ?? (isPredefinedMode(mode.name) ? undefined : mode);
  return own === undefined ? others : [own, ...others];
}

function placementOf(env: readonly string[]): { readonly constraints: string[]; readonly affinities: string[] } {
  const constraints: string[] = [];
  const affinities: string[] = [];
  for (const entry of env) {
    const [, kind, expression = ''] = PLACEMENT_VARIABLE.exec(entry) ?? [];
    if (kind === 'constraint') constraints.push(expression);
    if (kind !== 'affinity') continue;
    const container = /^container==([\w.-]+)$/.exec(expression)?.[1];
    if (container === undefined) {
      throw new DockerError(400, `Invalid affinity "${expression}": only affinity:container==NAME is supported.`);
    }
    affinities.push(container);
  }
  return { constraints, affinities };
}

function neighboursOf(hostConfig: BodyFields): string[] {
  const shared = ['NetworkMode', 'PidMode', 'IpcMode', 'Cgroup'].flatMap(
    (key) => /^container:(.+)$/s.exec(hostConfig.text(key))?.[1] ?? [],
  );
  // On other networks a link is only a DNS alias, which works across nodes.
  const links = isPredefinedMode(hostConfig.text('NetworkMode')) ? hostConfig.texts('Links') : [];
  return [...shared, ...[...hostConfig.texts('VolumesFrom'), ...links].map((entry) => entry.split(':')[0] ?? '')];
}

function mountsOf(
  hostConfig: BodyFields,
): { readonly type: string; readonly source: string; readonly driver: string }[] {
  const binds = hostConfig.texts('Binds').map((bind) => {
    const [source = '', target] = bind.split(':');
    if (target !== undefined && source.startsWith('/')) return { type: 'bind', source, driver: '' };
    return { type: 'volume', source: target === undefined ? '' : source, driver: hostConfig.text('VolumeDriver') };
  });
  const mounts = hostConfig.objects('Mounts').map((mount) => ({
    type: mount.text('Type'),
    source: mount.text('Source'),
    driver: mount.object('VolumeOptions').object('DriverConfig').text('Name'),
  }));
  return [...binds, ...mounts];
}
