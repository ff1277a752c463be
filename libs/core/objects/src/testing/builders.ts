import { emptyContainerSpec, emptyNetworkSpec } from '../specs/empty-specs.ts';
import type {
  Cluster,
  Config,
  Network,
  Node,
  NodeNetwork,
  Secret,
  Service,
  StandaloneContainer,
  Task,
  Volume,
} from '@skep/contracts';
import { defaultClusterSpec } from '../specs/defaults.ts';

// Objects for tests, whole and valid, of which a test names only what matters to it. They stand here and not in
// @skep/testing, which exports them to everybody else, because that library depends on this one.

/** Any part of an object, at any depth. Arrays are replaced as a whole; undefined takes a property away. */
export type DeepPartial<T> = T extends readonly unknown[]
  ? T
  : T extends object
    ? { readonly [K in keyof T]?: DeepPartial<T[K]> | undefined }
    : T;

/** Builders make ids of the right length out of a short name, so that failures stay readable. */
export function anId(name: string): string {
  return name
    .toLowerCase()
    .replace(/[^0-9a-z]/g, '0')
    .padEnd(25, '0')
    .slice(0, 25);
}

const META = { versionIndex: 1, createdAtMs: 1_000, updatedAtMs: 1_000 };

/** A replicated service "web" with one replica of an nginx image. */
export function aService(overrides: DeepPartial<Service> = {}): Service {
  return merge<Service>(
    {
      id: anId('service'),
      meta: META,
      spec: {
        annotations: { name: 'web', labels: {} },
        task: {
          container: emptyContainerSpec('nginx:latest'),
          networks: [],
          forceUpdate: 0,
        },
        mode: { kind: 'replicated', replicas: 1 },
      },
      specVersion: 1,
      endpoint: { ports: [], virtualIps: [] },
    },
    overrides,
  );
}

/** A new task in slot 1 of the service that `aService()` makes. */
export function aTask(overrides: DeepPartial<Task> = {}): Task {
  return merge<Task>(
    {
      id: anId('task'),
      meta: META,
      serviceId: anId('service'),
      serviceName: 'web',
      slot: 1,
      nodeId: '',
      spec: aService().spec.task,
      specVersion: 1,
      desiredState: 'running',
      status: { state: 'new', timestampMs: 1_000, message: '', error: '' },
      networks: [],
      ports: [],
      replacesTaskId: '',
    },
    overrides,
  );
}

/** A ready worker with 4 cores and 8 GiB. */
export function aNode(overrides: DeepPartial<Node> = {}): Node {
  return merge<Node>(
    {
      id: anId('node'),
      meta: META,
      spec: { labels: {}, role: 'worker', availability: 'active' },
      role: 'worker',
      description: {
        hostname: 'node-1',
        platform: { os: 'linux', architecture: 'amd64' },
        resources: { nanoCpus: 4_000_000_000, memoryBytes: 8 * 1024 ** 3, pids: 0 },
        engine: { version: '20.10.24', apiVersion: '1.41', labels: {} },
        routes: [],
      },
      status: { state: 'ready', message: '', address: '10.0.0.1', sinceAtMs: 1_000 },
      meshIndex: 1,
      containerAttachments: [],
    },
    overrides,
  );
}

/** An allocated network "skep". */
export function aNetwork(overrides: DeepPartial<Network> = {}): Network {
  return merge<Network>(
    {
      id: anId('network'),
      meta: META,
      spec: emptyNetworkSpec('skep'),
      vni: 4097,
      subnet: '10.64.0.0/20',
      gateway: '10.64.0.1',
      addressBlocks: [],
      allocationError: '',
    },
    overrides,
  );
}

/** What a node is told of the network "front", in which nobody is yet. */
export function aNodeNetwork(overrides: DeepPartial<NodeNetwork> = {}): NodeNetwork {
  return merge<NodeNetwork>(
    {
      networkId: 'front',
      name: 'front',
      vni: 4097,
      subnet: '10.0.9.0/24',
      gateway: '10.0.9.1',
      internal: false,
      endpoints: [],
      services: [],
      attachable: false,
      addressBlocks: [],
      containers: [],
      mtuBytes: 0,
    },
    overrides,
  );
}

/** The record of a running standalone container "plain". */
export function aContainer(overrides: DeepPartial<StandaloneContainer> = {}): StandaloneContainer {
  return merge<StandaloneContainer>(
    {
      id: anId('container'),
      meta: META,
      nodeId: anId('node'),
      containerId: 'c'.repeat(64),
      name: 'plain',
      state: 'running',
      spec: { image: 'web', labels: {}, ports: [], volumes: [], nanoCpus: 0, memoryBytes: 0 },
      createdAtMs: 1_000,
      leasedUntilMs: 0,
      formerName: '',
    },
    overrides,
  );
}

/** A secret "password" that holds "hunter2". */
export function aSecret(overrides: DeepPartial<Secret> = {}): Secret {
  const spec = { annotations: { name: 'password', labels: {} }, data: 'aHVudGVyMg==' };
  return merge<Secret>({ id: anId('secret'), meta: META, spec }, overrides);
}

/** A config "motd" that holds "hello". */
export function aConfig(overrides: DeepPartial<Config> = {}): Config {
  const spec = { annotations: { name: 'motd', labels: {} }, data: 'aGVsbG8=' };
  return merge<Config>({ id: anId('config'), meta: META, spec }, overrides);
}

/** A volume "data" that the plugin csi.test has made; for one task at a time. */
export function aVolume(overrides: DeepPartial<Volume> = {}): Volume {
  return merge<Volume>(
    {
      id: anId('volume'),
      meta: META,
      spec: {
        annotations: { name: 'data', labels: {} },
        group: '',
        driver: 'csi.test',
        driverOptions: {},
        scope: 'single',
        sharing: 'none',
        availability: 'active',
        requiredBytes: 0,
        limitBytes: 0,
        requiredTopologies: [],
        preferredTopologies: [],
      },
      pluginVolume: { handle: 'handle-of-data', capacityBytes: 0, context: {}, accessibleTopologies: [] },
      attachments: [],
      creating: true,
      removing: false,
      problem: '',
    },
    overrides,
  );
}

/** A cluster with default settings whose default network is the one that `aNetwork()` makes. */
export function aCluster(overrides: DeepPartial<Cluster> = {}): Cluster {
  return merge<Cluster>(
    {
      id: anId('cluster'),
      meta: META,
      spec: defaultClusterSpec(),
      rootCa: {
        certificate: '-----BEGIN CERTIFICATE-----\nroot\n-----END CERTIFICATE-----\n',
        privateKey: 'the private key',
        joinTokens: { worker: 'SWMTKN-1-worker', manager: 'SWMTKN-1-manager' },
      },
      defaultNetworkId: anId('network'),
      featureLevel: 13,
    },
    overrides,
  );
}

function merge<T extends object>(base: T, overrides: DeepPartial<T>): T {
  return mergeValues(base, overrides) as T;
}

/** Objects are merged key by key, anything else is replaced; an override of undefined takes the property away. */
function mergeValues(base: unknown, override: unknown): unknown {
  if (!isPlainObject(base) || !isPlainObject(override)) return override;
  // A union's member is replaced by another as a whole: the old one's properties have no place in it.
  if ('kind' in override && override['kind'] !== base['kind']) return override;
  const merged: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(override)) {
    if (value === undefined) delete merged[key];
    else merged[key] = mergeValues(merged[key], value);
  }
  return merged;
}

function isPlainObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
