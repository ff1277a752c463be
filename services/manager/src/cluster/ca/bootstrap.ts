import { createJoinToken, SECRET_BYTES } from '@skep/adapter-x509';
import type {
  Cluster,
  ClusterSpec,
  JoinTokens,
  Meta,
  Network,
  Node,
  NodeDescription,
  NodeRole,
  NodeRoute,
} from '@skep/contracts';
import {
  DEFAULT_CLUSTER_NAME,
  defaultClusterSpec,
  describeProblems,
  EMPTY_META,
  emptyNetworkSpec,
  validateClusterSpec,
} from '@skep/objects';
import { type Clock, type Random, RpcError, type Signer } from '@skep/ports';
import { type Change, FEATURE_LEVEL_SUPPORTED } from '@skep/store';

/** The network that services join when they name none. */
const DEFAULT_NETWORK_NAME = 'default';

/** Written by apply, whatever stands here. */
const UNWRITTEN: Meta = EMPTY_META;

/** Options of createClusterObjects. */
export interface BootstrapOptions {
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly clusterName?: string;
  /** Name of the first manager's machine. */
  readonly hostname?: string;
  /** Networks that this machine is in. Its worker tells of them too late for the default network. */
  readonly routes?: readonly NodeRoute[];
  /** Absent for the default. */
  readonly reservedRange?: string;
  /** In place of the defaults. */
  readonly spec?: Partial<ClusterSpec>;
}

/** A cluster before its first log entry. */
export interface ClusterBootstrap {
  readonly clusterId: string;
  /** The first manager. */
  readonly nodeId: string;
  /** Its certificates. */
  readonly identity: {
    readonly rootCertificatePem: string;
    readonly certificatePem: string;
    readonly privateKeyPem: string;
  };
  readonly joinTokens: JoinTokens;
  /** Creates cluster, first node and default network; to be proposed as the first change of all. */
  readonly change: Change;
}

/**
 * Makes a new cluster: its root certificate, join tokens, the first manager with its certificate, and the default
 * network. Nothing is stored yet. Rejects with RpcError `invalid-argument` for settings that a cluster can't have.
 */
export async function createClusterObjects(options: BootstrapOptions): Promise<ClusterBootstrap> {
  const { signer, clock, random, clusterName = DEFAULT_CLUSTER_NAME } = options;
  const ipv6AddressPools = [uniqueLocalPool(random)];
  const spec: ClusterSpec = { ...defaultClusterSpec(clusterName), ipv6AddressPools, ...options.spec };
  const problems = validateClusterSpec(spec);
  if (problems.length > 0) throw new RpcError('invalid-argument', describeProblems(problems));

  const nowMs = clock.wallTimeMs();
  const root = await signer.createRoot(clusterName, nowMs);
  const [clusterId, nodeId, networkId] = [random.objectId(), random.objectId(), random.objectId()];
  const { privateKeyPem, requestPem } = await signer.createRequest();
  const certificatePem = await signer.issue(
    root,
    requestPem,
    { nodeId, clusterId, role: 'manager' },
    { nowMs, durationMs: spec.nodeCertificateValidityMs },
  );
  const joinTokens: JoinTokens = {
    worker: createJoinToken(root.certificatePem, random.bytes(SECRET_BYTES)),
    manager: createJoinToken(root.certificatePem, random.bytes(SECRET_BYTES)),
  };
  const cluster: Cluster = {
    id: clusterId,
    meta: UNWRITTEN,
    spec,
    rootCa: { certificate: root.certificatePem, privateKey: root.privateKeyPem, joinTokens },
    defaultNetworkId: networkId,
    // The one member is this program.
    featureLevel: FEATURE_LEVEL_SUPPORTED,
    ...(options.reservedRange === undefined ? {} : { reservedRange: options.reservedRange }),
  };
  return {
    clusterId,
    nodeId,
    identity: { rootCertificatePem: root.certificatePem, certificatePem, privateKeyPem },
    joinTokens,
    change: {
      // Nothing may have come before: the store is empty.
      preconditions: [{ kind: 'cluster', id: clusterId, versionIndex: 0 }],
      actions: [
        { action: 'create', kind: 'cluster', object: cluster },
        {
          action: 'create',
          kind: 'node',
          object: newNode(nodeId, 'manager', options.hostname ?? '', nowMs, options.routes),
        },
        { action: 'create', kind: 'network', object: defaultNetwork(networkId) },
      ],
    },
  };
}

/**
 * A node that was not heard of yet: its worker registers later, and the allocator gives it an index. Of one that runs
 * no worker nothing but the name is ever known.
 */
export function newNode(
  id: string,
  role: NodeRole,
  hostname: string,
  nowMs: number,
  routes: readonly NodeRoute[] = [],
): Node {
  const description: NodeDescription = {
    hostname,
    platform: { os: '', architecture: '' },
    resources: { nanoCpus: 0, memoryBytes: 0, pids: 0 },
    engine: { version: '', apiVersion: '', labels: {} },
    routes,
  };
  return {
    id,
    meta: UNWRITTEN,
    spec: { labels: {}, role, availability: 'active' },
    role,
    ...(hostname === '' ? {} : { description }),
    status: { state: 'unknown', message: '', address: '', sinceAtMs: nowMs },
    meshIndex: 0,
    containerAttachments: [],
  };
}

/** A unique local prefix: 40 random bits, so that no two sites that ever meet have the same (RFC 4193, 3.2). */
function uniqueLocalPool(random: Random): string {
  const [a = 0, b = 0, c = 0, d = 0, e = 0] = random.bytes(5);
  const groups = [0xfd00 + a, b * 256 + c, d * 256 + e].map((group) => group.toString(16));
  return `${groups.join(':')}::/48`;
}

function defaultNetwork(id: string): Network {
  return {
    id,
    meta: UNWRITTEN,
    spec: emptyNetworkSpec(DEFAULT_NETWORK_NAME),
    // The allocator's to give.
    vni: 0,
    subnet: '',
    gateway: '',
    addressBlocks: [],
    allocationError: '',
  };
}
