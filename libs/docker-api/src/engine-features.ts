/** A request that is passed on to an engine, at the client's API version. */
interface ForwardedRequest {
  readonly method?: string;
  readonly path: string;
  readonly query?: URLSearchParams | Readonly<Record<string, string>>;
  readonly json?: unknown;
  readonly apiMinor: number;
}

interface Feature {
  readonly name: string;
  readonly apiMinor: number;
  /** Matches "METHOD /path". */
  readonly route: RegExp;
  readonly isUsed: (query: URLSearchParams, json: unknown) => boolean;
}

const ARCHIVES = /^(GET \/images\/get|POST \/images\/load)$/;
const ATTACHMENTS = /^POST \/(containers\/create|networks\/[^/]+\/connect)$/;
const INTERFACE_NAME_OPTION = 'com.docker.network.endpoint.ifname';

/** What an older engine would ignore in silence, or not find. Details that it only leaves out are not listed. */
const FEATURES: readonly Feature[] = [
  parameter(46, /^POST \/images\/.+\/push$/, 'platform'),
  parameter(48, /^GET \/images\/.+\/history$/, 'platform'),
  parameter(48, ARCHIVES, 'platform'),
  parameter(48, /^POST \/build\/prune$/, 'max-used-space'),
  parameter(48, /^POST \/build\/prune$/, 'min-free-space'),
  endpointSetting(48, 'A gateway priority', (settings) => at(settings, 'GwPriority')),
  endpointSetting(48, 'An interface name', (settings) => at(settings, 'DriverOpts', INTERFACE_NAME_OPTION)),
  parameter(49, /^GET \/images\/.+\/json$/, 'platform'),
  parameter(50, /^DELETE \/images\//, 'platforms'),
  {
    name: 'More than one platform',
    apiMinor: 52,
    route: ARCHIVES,
    isUsed: (query) => query.getAll('platform').length > 1,
  },
  { name: 'Reading attestations', apiMinor: 55, route: /^GET \/images\/.+\/attestations$/, isUsed: () => true },
  {
    name: 'Updating the limits of a block device',
    apiMinor: 55,
    route: /^POST \/containers\/[^/]+\/update$/,
    isUsed: (_query, json) =>
      Object.entries(json ?? {}).some(([key, value]) => /^Blkio\w*Device/.test(key) && at(value, '0') !== undefined),
  },
];

/** A feature of the client's API version that the request uses, and that an engine up to `engineMinor` lacks. */
export function findNewerFeature(
  { method = 'GET', path, query, json, apiMinor }: ForwardedRequest,
  engineMinor: number,
): Pick<Feature, 'name' | 'apiMinor'> | undefined {
  return FEATURES.find(
    (feature) =>
      engineMinor < feature.apiMinor &&
      feature.apiMinor <= apiMinor &&
      feature.route.test(`${method} ${path}`) &&
      feature.isUsed(new URLSearchParams(query), json),
  );
}

function parameter(apiMinor: number, route: RegExp, name: string): Feature {
  const isUsed = (query: URLSearchParams): boolean => !['', '0'].includes(query.get(name) ?? '');
  return { name: `The parameter "${name}"`, apiMinor, route, isUsed };
}

function endpointSetting(apiMinor: number, name: string, read: (settings: unknown) => unknown): Feature {
  const isUsed = (_query: URLSearchParams, json: unknown): boolean => {
    const listed: unknown[] = Object.values(at(json, 'NetworkingConfig', 'EndpointsConfig') ?? {});
    return [at(json, 'EndpointConfig'), ...listed].some(read);
  };
  return { name, apiMinor, route: ATTACHMENTS, isUsed };
}

function at(json: unknown, ...keys: readonly string[]): unknown {
  return keys.reduce((value, key) => (value as Readonly<Record<string, unknown>> | null | undefined)?.[key], json);
}
