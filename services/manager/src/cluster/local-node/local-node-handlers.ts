import { joinCluster, type JoinError } from '@skep/adapter-grpc';
import { type NodeSettings, type NodeState, setAddress } from '@skep/adapter-state-dir';
import { parseJoinToken, rootDigest, splitBundle } from '@skep/adapter-x509';
import type {
  InitRequest,
  InitResponse,
  JoinRequest,
  JoinResponse,
  LeaveRequest,
  LeaveResponse,
  LocalNodeMethods,
  NodeRoute,
  SetAddressRequest,
  SetAddressResponse,
} from '@skep/contracts';
import { asNetwork } from '@skep/objects';
import { type Clock, type Random, RpcError, type RpcHandlers, type Signer } from '@skep/ports';
import type { Change } from '@skep/store';
import { createUnlockHandlers, type UnlockDependencies } from '../autolock/unlock-handlers.ts';
import { createClusterObjects } from '../ca/bootstrap.ts';
import {
  hostOf,
  type LocalAddress,
  localNetworks,
  resolveAddressSettings,
  resolveManagerAddress,
} from './addresses.ts';
import { chooseClusterPort, portWarnings } from './cluster-port.ts';
import { resolveReservedRange } from './reserved-range.ts';

/** For the whole exchange with the cluster. swarmctl waits longer. */
const JOIN_DEADLINE_MS = 20_000;

/** What the local face of a manager process stands on. */
export interface LocalNodeDependencies extends UnlockDependencies {
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly productVersion: string;
  /** This machine's name, for people. */
  readonly hostname: string;
  /** The machine's own IPv4 addresses, now. */
  readonly localAddresses: () => readonly LocalAddress[];
  /** The machine's addresses and routes, now. */
  readonly machineNetworks: () => readonly NodeRoute[];
  /** Whether another program listens on host:port. */
  readonly isAddressTaken: (address: string) => Promise<boolean>;
  /** What went wrong when the process started, for whoever makes it a manager. */
  readonly startWarnings: () => readonly string[];
  /**
   * Starts raft as the only member of a new cluster and serves it. Resolves once `change` is applied. The identity is
   * not on disk yet: it is saved when this has succeeded.
   */
  readonly startCluster: (state: NodeState, change: Change) => Promise<void>;
  /** Becomes a raft member of the cluster and serves it; the identity is on disk. Resolves once it is a member. */
  readonly joinRaft: (state: NodeState) => Promise<void>;
  /** True while this process is a manager of a cluster. */
  readonly isServing: () => boolean;
  /** What the loss of this manager means for its cluster, for people. */
  readonly describeLoss: () => string;
  /** Ends this process's part in its cluster, leadership handed over; resolves when nothing of it runs. */
  readonly halt: () => Promise<void>;
}

/** Handlers of a manager process's local face: how a machine becomes part of a cluster. */
export function createLocalNodeHandlers(dependencies: LocalNodeDependencies): RpcHandlers<LocalNodeMethods> {
  const setup = new NodeSetup(dependencies);
  return {
    init: (request, { signal }) => setup.inTurn(signal, () => setup.init(request)),
    join: (request, { signal }) => setup.inTurn(signal, () => setup.join(request, signal)),
    leave: (request, { signal }) => setup.inTurn(signal, () => setup.leave(request)),
    setAddress: (request, { signal }) => setup.inTurn(signal, () => setup.setAddress(request)),
    rejoin: async () => {
      throw new RpcError(
        'failed-precondition',
        'A manager process cannot rejoin this way. Run "swarmctl cluster rejoin ADDRESS" to make it a Raft member ' +
          'again, or send this request to the worker process.',
      );
    },
    startManager: async () => ({}),
    ...createUnlockHandlers(dependencies),
    getLocalStatus: async () => {
      const settings = await dependencies.stateDirectory.loadSettings();
      const unusedState = settings === undefined ? dependencies.stateDirectory.describeUnusedState() : undefined;
      return {
        process: 'manager',
        nodeId: settings?.nodeId ?? '',
        clusterId: settings?.clusterId ?? '',
        version: dependencies.productVersion,
        ...(unusedState === undefined ? {} : { unusedState }),
        ...(dependencies.isLocked() && { locked: true }),
        ...(settings === undefined ? {} : { role: settings.role, managerAddress: settings.managerAddresses[0] ?? '' }),
      };
    },
  };
}

class NodeSetup {
  private readonly dependencies: LocalNodeDependencies;
  private lastTurn: Promise<unknown> = Promise.resolve();

  constructor(dependencies: LocalNodeDependencies) {
    this.dependencies = dependencies;
  }

  /** Two at a time would make two identities. A call that is repeated waits for the one whose caller has gone. */
  async inTurn<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    const turn = this.lastTurn.then(() => {
      if (signal.aborted) throw new RpcError('cancelled', 'The call ended while it waited for an earlier one.');
      return work();
    });
    this.lastTurn = turn.catch(() => undefined);
    return await turn;
  }

  async init(request: InitRequest): Promise<InitResponse> {
    const { stateDirectory, signer, clock, random, logger } = this.dependencies;
    const present = await stateDirectory.loadIdentity();
    if (present !== undefined) throw alreadyMember(present.settings);
    stateDirectory.refuseUnusedState();
    const localAddresses = this.dependencies.localAddresses();
    const wanted = resolveAddressSettings(request, localAddresses);
    // An attempt that failed before it saved the identity still holds the port.
    if (this.dependencies.isServing()) await this.dependencies.halt();
    const addresses = { ...wanted, ...(await chooseClusterPort(wanted, this.dependencies.isAddressTaken)) };
    const reserved = resolveReservedRange(request.reservedRange, this.networksWith(addresses.advertiseAddress));
    const ipv6AddressPools = request.addressPools.filter((pool) => pool.includes(':'));
    const addressPools = request.addressPools.filter((pool) => !pool.includes(':'));
    const spec = {
      ...(addressPools.length > 0 ? { addressPools } : {}),
      ...(ipv6AddressPools.length > 0 ? { ipv6AddressPools } : {}),
      ...(request.subnetPrefixLength > 0 ? { subnetPrefixLength: request.subnetPrefixLength } : {}),
    };
    const { hostname } = this.dependencies;
    const routes = localNetworks(localAddresses);
    const made = await createClusterObjects({ signer, clock, random, spec, hostname, routes, ...reserved });
    const state: NodeState = {
      settings: {
        nodeId: made.nodeId,
        clusterId: made.clusterId,
        role: 'manager',
        managerAddresses: [addresses.advertiseAddress],
        ...addresses,
        ...reserved,
      },
      certificates: made.identity,
    };
    // What an attempt that was cut off has left would be taken for this cluster's log.
    await stateDirectory.removeIdentity();
    await this.dependencies.startCluster(state, made.change);
    // Last: from here on the node counts as a member, and its log holds the cluster's only keys.
    await stateDirectory.saveIdentity(state);
    logger.info('cluster-created', { clusterId: made.clusterId, nodeId: made.nodeId, ...addresses });
    return {
      nodeId: made.nodeId,
      clusterId: made.clusterId,
      advertiseAddress: addresses.advertiseAddress,
      workerJoinToken: made.joinTokens.worker,
      managerJoinToken: made.joinTokens.manager,
      warnings: this.warningsOf(state.settings),
    };
  }

  async join(request: JoinRequest, signal: AbortSignal): Promise<JoinResponse> {
    const present = await this.dependencies.stateDirectory.loadIdentity();
    if (present !== undefined) return this.takeUp(present, request);
    this.dependencies.stateDirectory.refuseUnusedState();
    const addresses = resolveAddressSettings(request, this.dependencies.localAddresses());
    const managerAddresses = request.managerAddresses.map(resolveManagerAddress);
    const { signer, stateDirectory, logger } = this.dependencies;
    const issued = await joinCluster({
      managerAddresses,
      token: request.token,
      hostname: this.dependencies.hostname,
      machine: {
        networks: this.networksWith(addresses.advertiseAddress),
        joinKey: await stateDirectory.joinKey(),
        ...(request.paused && { paused: true }),
      },
      tokens: { parse: parseJoinToken, rootDigest },
      signer,
      deadlineMs: JOIN_DEADLINE_MS,
      signal,
    }).catch((error: JoinError) => {
      throw toRpcError(error);
    });
    const state: NodeState = {
      settings: {
        nodeId: issued.nodeId,
        clusterId: issued.clusterId,
        role: issued.role,
        managerAddresses: issued.managerAddresses.length > 0 ? issued.managerAddresses : managerAddresses,
        ...addresses,
        ...(issued.reservedRange === undefined ? {} : { reservedRange: issued.reservedRange }),
      },
      certificates: issued.identity,
    };
    await stateDirectory.removeIdentity();
    // Before raft: the cluster knows this node now, and a second token must not make a second one.
    await stateDirectory.saveIdentity(state);
    logger.info('node-joined', { nodeId: issued.nodeId, clusterId: issued.clusterId, role: issued.role });
    return this.serve(state);
  }

  /** The worker beside this process, if there is one, has called, and removes what it has made of the node. */
  async leave({ force }: LeaveRequest): Promise<LeaveResponse> {
    const { stateDirectory, describeLoss, halt, logger } = this.dependencies;
    const settings = await stateDirectory.loadSettings();
    if (settings === undefined)
      throw new RpcError('failed-precondition', 'Cannot leave: this machine is not part of a cluster.');
    const { nodeId, clusterId, role } = settings;
    if (role === 'manager' && !force) {
      throw new RpcError(
        'failed-precondition',
        `Node ${nodeId} cannot leave: ${describeLoss()}. ` +
          `Demote it first ("swarmctl node demote ${nodeId}"), or use --force.`,
      );
    }
    await halt();
    await stateDirectory.leaveCluster();
    logger.warn('cluster-left', { nodeId, clusterId, role });
    return { nodeId, clusterId, role };
  }

  /** Only stores the address: each process of the machine follows what is stored. */
  async setAddress({ address }: SetAddressRequest): Promise<SetAddressResponse> {
    return setAddress(this.dependencies.stateDirectory, address, this.dependencies.localAddresses());
  }

  /** Behind a NAT, the advertised address is not among the machine's. */
  private networksWith(advertiseAddress: string): readonly NodeRoute[] {
    return [...this.dependencies.machineNetworks(), asNetwork(hostOf(advertiseAddress))];
  }

  /** The machine has an identity: from its worker process, or from a join that was cut off after the certificate. */
  private async takeUp(state: NodeState, request: JoinRequest): Promise<JoinResponse> {
    const token = parseJoinToken(request.token);
    const isSameCluster = splitBundle(state.certificates.rootCertificatePem).some(
      (root) => rootDigest(`${root}\n`) === token?.digest,
    );
    if (request.token !== '' && !isSameCluster) throw alreadyMember(state.settings);
    return this.serve(state);
  }

  /** A worker's identity needs nothing more from this process: the worker process beside it takes it up. */
  private async serve(state: NodeState): Promise<JoinResponse> {
    const { nodeId, clusterId, role } = state.settings;
    if (role !== 'manager') return { nodeId, clusterId, role, warnings: [] };
    if (!this.dependencies.isServing()) await this.dependencies.joinRaft(state);
    // Joining may have changed the port.
    const settings = (await this.dependencies.stateDirectory.loadSettings()) ?? state.settings;
    return { nodeId, clusterId, role, warnings: this.warningsOf(settings) };
  }

  private warningsOf(settings: NodeSettings): readonly string[] {
    return [...portWarnings(settings), ...this.dependencies.startWarnings()];
  }
}

function alreadyMember({ nodeId, clusterId }: NodeSettings): RpcError {
  return new RpcError(
    'failed-precondition',
    `This node is already part of cluster ${clusterId}, as ${nodeId}. Run "swarmctl leave" first.`,
  );
}

function toRpcError(error: JoinError): RpcError {
  switch (error.code) {
    case 'unreachable':
      return new RpcError('unavailable', error.message, { cause: error });
    case 'refused':
    case 'invalid-token':
    case 'wrong-cluster':
      return new RpcError('invalid-argument', error.message, { cause: error });
    default:
      // Not a JoinError at all: the server logs it and tells only its id.
      throw error;
  }
}
