import { isIPv4 } from 'node:net';
import { findCluster, joinCluster, NodeCredentials, type TokenReader } from '@skep/adapter-grpc';
import {
  type FormerNode,
  type InterfaceAddress,
  isLockedError,
  LOCKED_MESSAGE,
  type NodeSettings,
  type NodeState,
  originOf,
  portOriginOf,
  setAddress,
  type StateDirectory,
} from '@skep/adapter-state-dir';
import { messageOf } from '@skep/base';
import type { JoinRequest, NodeRole, NodeRoute, SetAddressResponse } from '@skep/contracts';
import { asNetwork } from '@skep/objects';
import { RpcError, type Signer } from '@skep/ports';
import { hostOf, portOf, sourceAddressTowards, withPort } from '../../network/host/advertise-address.ts';

export interface MembershipDependencies {
  readonly state: StateDirectory;
  readonly signer: Signer;
  readonly tokens: TokenReader;
  /** This machine's name, for people. */
  readonly hostname: string;
  /** The worker's --advertise-address; empty without it. */
  readonly advertiseAddress: string;
  /** Read the machine's current IPv4 addresses, and the networks of its addresses and routes. */
  readonly localAddresses: () => readonly InterfaceAddress[];
  readonly machineNetworks: () => readonly NodeRoute[];
  /** Called when the node has an identity: at the start or after a join. */
  readonly onMember: (member: NodeState) => void;
  /** Called with the managers' new addresses after a rejoin. */
  readonly onManagers: (addresses: readonly string[]) => void;
  /**
   * Makes this machine's manager process leave the cluster. Rejects with RpcError `failed-precondition` if that needs
   * `force`.
   */
  readonly leaveAsManager: (force: boolean) => Promise<void>;
  /** Stops the node's components if they run, and removes what they created on the machine. Idempotent. */
  readonly clearMachine: (former: FormerNode) => Promise<void>;
}

/** The node that a machine was when it left. */
export type LeftNode = FormerNode & { readonly role: NodeRole };

/** Joins and leaves a cluster. The node's identity is on disk, shared with this machine's manager process. */
export class Membership {
  private readonly parts: MembershipDependencies;
  private member: NodeState | undefined;
  private lockedNode: NodeSettings | undefined;
  private isBusy = false;
  /** Settles when the latest join has ended. */
  private lastJoin: Promise<unknown> = Promise.resolve();
  /** The token of the join that made this machine a node, while its caller has not had the answer. */
  private unansweredToken: string | undefined;

  constructor(parts: MembershipDependencies) {
    this.parts = parts;
  }

  get current(): NodeState | undefined {
    return this.member;
  }

  /** The node that this machine is, while its key cannot be read because the manager is locked. */
  get locked(): NodeSettings | undefined {
    return this.lockedNode;
  }

  /**
   * Finishes the cleanup after the machine has left a cluster. Rejects if that fails, and the machine must not run as a
   * new node until it succeeds.
   */
  async clearFormer(): Promise<void> {
    await this.exclusively(() => this.clear());
  }

  /** Starts the node with the identity in the state directory. Returns false if there is none, or it is locked. */
  async resume(): Promise<boolean> {
    if (this.member !== undefined) return true;
    const { state } = this.parts;
    try {
      const present = await state.loadIdentity();
      this.lockedNode = undefined;
      // A concurrent call may have started the node while this one read the identity.
      if (present !== undefined && this.current === undefined) this.begin(present);
      return present !== undefined;
    } catch (error) {
      if (!isLockedError(error)) throw error;
      this.lockedNode = await state.loadSettings();
      return false;
    }
  }

  /** See StateDirectory. */
  describeUnusedState(): string | undefined {
    return this.parts.state.describeUnusedState();
  }

  /**
   * Joins a cluster. If this machine's manager process has already saved an identity, that is used, and no token is
   * needed. Rejects with JoinError, or with RpcError if the node already belongs to a cluster.
   */
  async join(request: JoinRequest, deadlineMs: number, signal: AbortSignal): Promise<NodeState> {
    // Joins run in turn, so that a client that retries waits for the outcome of its interrupted attempt.
    const joining = this.lastJoin.then(() => this.joinOnce(request, deadlineMs, signal));
    this.lastJoin = joining.catch(() => undefined);
    return await joining;
  }

  /** Records that a join's caller has its answer. Until then, repeating the join with the same token succeeds. */
  noteAnswered(token: string): void {
    if (token === this.unansweredToken) this.unansweredToken = undefined;
  }

  /** Only stores the address: each process of the machine follows what is stored. Rejects with RpcError. */
  async setAddress(address: string): Promise<SetAddressResponse> {
    return setAddress(this.parts.state, address, this.parts.localAddresses(), this.parts.advertiseAddress);
  }

  private async joinOnce(request: JoinRequest, deadlineMs: number, signal: AbortSignal): Promise<NodeState> {
    const { member } = this;
    const isNewWish = request.token !== '' && request.token !== this.unansweredToken;
    if (member !== undefined && isNewWish) throw alreadyMember(member);
    if (member !== undefined) return member;
    return await this.exclusively(async () => {
      const isKnown = (await this.parts.state.loadSettings()) !== undefined;
      if (!isKnown) mustBeComplete(request);
      await this.clear();
      if (await this.resume()) return this.mustBeMember();
      if (this.lockedNode !== undefined) throw new RpcError('failed-precondition', LOCKED_MESSAGE);
      this.parts.state.refuseUnusedState();
      return await this.joinWithToken(request, deadlineMs, signal);
    });
  }

  /**
   * Has the node look for its cluster at other addresses, once a manager there has confirmed that it belongs to it.
   * Rejects with JoinError, or RpcError when the machine is in no cluster; then nothing has changed.
   */
  async rejoin(addresses: readonly string[], deadlineMs: number, signal: AbortSignal): Promise<NodeState> {
    return await this.exclusively(async () => {
      const { state, signer, onManagers } = this.parts;
      const present = await state.loadIdentity();
      if (present === undefined || this.member === undefined) {
        throw new RpcError(
          'failed-precondition',
          'Cannot rejoin: this machine is not part of a cluster. Join with a token.',
        );
      }
      const credentials = new NodeCredentials(present.certificates);
      const found = await findCluster({ managerAddresses: addresses, credentials, signer, deadlineMs, signal });
      const managerAddresses = found.length > 0 ? found : addresses;
      await state.updateSettings({ managerAddresses });
      onManagers(managerAddresses);
      return { ...present, settings: { ...present.settings, managerAddresses } };
    });
  }

  /**
   * Leaves the cluster. The machine has left as soon as its identity is removed. The cleanup after that can fail, and
   * is then retried by the next leave, join or start.
   */
  async leave(force: boolean): Promise<LeftNode> {
    return await this.exclusively(async () => {
      const { state, leaveAsManager } = this.parts;
      const settings = await state.loadSettings();
      const former = settings ?? (await state.loadFormerNode());
      if (former === undefined) {
        throw new RpcError('failed-precondition', 'Cannot leave: this machine is not part of a cluster.');
      }
      if (settings?.role === 'manager') await leaveAsManager(force);
      await state.leaveCluster();
      this.member = undefined;
      this.unansweredToken = undefined;
      this.lockedNode = undefined;
      await this.clear();
      return { nodeId: former.nodeId, clusterId: former.clusterId, role: settings?.role ?? 'worker' };
    });
  }

  private async clear(): Promise<void> {
    const { state, clearMachine } = this.parts;
    const former = await state.loadFormerNode();
    if (former === undefined) return;
    try {
      await clearMachine(former);
    } catch (error) {
      const reason = messageOf(error);
      throw new RpcError(
        'unavailable',
        `This machine has left its cluster, but the cleanup of node ${former.nodeId} failed: ${reason}. ` +
          'Fix that, then run "swarmctl leave" again.',
        { cause: error },
      );
    }
    await state.forgetFormerNode();
  }

  /** Rejects if another join or leave is running, since two at a time could register this machine as two nodes. */
  private async exclusively<T>(work: () => Promise<T>): Promise<T> {
    if (this.isBusy) {
      throw new RpcError(
        'failed-precondition',
        'This machine is already joining or leaving a cluster. Wait for that to finish.',
      );
    }
    this.isBusy = true;
    try {
      return await work();
    } finally {
      this.isBusy = false;
    }
  }

  private async joinWithToken(request: JoinRequest, deadlineMs: number, signal: AbortSignal): Promise<NodeState> {
    const { state, signer, tokens } = this.parts;
    const { managerAddresses, token } = request;
    const given = this.parts.advertiseAddress || request.advertiseAddress || listenHost(request.listenAddress);
    const networks = [...this.parts.machineNetworks(), ...(given === '' ? [] : [asNetwork(hostOf(given))])];
    const issued = await joinCluster({
      managerAddresses,
      token,
      hostname: this.parts.hostname,
      machine: {
        networks,
        joinKey: await state.joinKey(),
        ...(request.paused && { paused: true }),
      },
      tokens,
      signer,
      deadlineMs,
      signal,
    });
    const known = issued.managerAddresses.length > 0 ? issued.managerAddresses : managerAddresses;
    const advertiseAddress = given === '' ? await sourceAddressTowards(known[0] ?? '') : given;
    const member: NodeState = {
      settings: {
        nodeId: issued.nodeId,
        clusterId: issued.clusterId,
        role: issued.role,
        managerAddresses: known,
        advertiseAddress: withPort(advertiseAddress, portOf(request.listenAddress)),
        ...originOf(hostOf(advertiseAddress), given === '', this.parts.localAddresses()),
        listenAddress: request.listenAddress && withPort(request.listenAddress),
        ...portOriginOf(given, request.listenAddress),
        ...(issued.reservedRange === undefined ? {} : { reservedRange: issued.reservedRange }),
      },
      certificates: issued.identity,
    };
    await state.removeUnfinishedCluster();
    await state.saveIdentity(member);
    this.unansweredToken = token;
    this.begin(member);
    return member;
  }

  private begin(member: NodeState): void {
    this.member = member;
    this.parts.onMember(member);
  }

  private mustBeMember(): NodeState {
    if (this.member !== undefined) return this.member;
    throw new RpcError('internal', 'The node identity disappeared after it was saved.');
  }
}

/** The IPv4 address that the machine's manager is to listen on; empty when it listens on all of them. */
function listenHost(listenAddress: string): string {
  const host = hostOf(listenAddress);
  return isIPv4(host) && host !== '0.0.0.0' ? host : '';
}

function alreadyMember(member: NodeState): RpcError {
  const { nodeId, clusterId } = member.settings;
  return new RpcError(
    'failed-precondition',
    `Cannot join: this machine is already node ${nodeId} of cluster ${clusterId}. Run "swarmctl leave" first. ` +
      'If the cluster has moved to other addresses, run "swarmctl rejoin ADDRESS" instead.',
  );
}

/** Throws unless the request has a token and a manager's address, which a machine without an identity needs. */
function mustBeComplete({ token, managerAddresses }: JoinRequest): void {
  if (token === '') {
    throw new RpcError('failed-precondition', 'Cannot join without a token: this machine has no node identity yet.');
  }
  if (managerAddresses.length === 0) {
    throw new RpcError('invalid-argument', "Cannot join without a manager's address. Give one as host:port.");
  }
}
