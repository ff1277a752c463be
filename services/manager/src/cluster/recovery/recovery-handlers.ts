import { NodeCredentials, renewCertificate } from '@skep/adapter-grpc';
import type { NodeState } from '@skep/adapter-state-dir';
import type {
  ForceNewClusterResponse,
  GetRecoveryStatusResponse,
  RecoveryMember,
  RecoveryMethods,
  RejoinClusterRequest,
  RejoinClusterResponse,
  RotateDataKeyResponse,
} from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { quorumSize } from '@skep/raft';
import { resolveManagerAddress } from '../local-node/addresses.ts';
import { RaftNode } from '../raft/raft-node.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { askToJoinOnce } from './ask-to-join.ts';
import { nextIndex } from './lone-cluster.ts';
import { prepareReplacement, readWholeLog, setAside, writeLoneMember } from './raft-directory.ts';
import { type RecoveryDependencies, restoreCluster } from './restore.ts';

const RENEWAL_DEADLINE_MS = 10_000;

/** Handlers of the recovery service; see proto/skep/v1/control.proto. One at a time. */
export function createRecoveryHandlers(dependencies: RecoveryDependencies): RpcHandlers<RecoveryMethods> {
  const recovery = new Recovery(dependencies);
  return {
    getRecoveryStatus: () => recovery.status(),
    forceNewCluster: () => recovery.exclusively(() => recovery.forceNewCluster()),
    rejoinCluster: (request, { signal }) => recovery.exclusively(() => recovery.rejoin(request, signal)),
    rotateDataKey: () => recovery.exclusively(() => recovery.rotateDataKey()),
    restoreCluster: (requests) => recovery.exclusively(() => restoreCluster(dependencies, requests)),
  };
}

class Recovery {
  private readonly dependencies: RecoveryDependencies;
  private busy = false;

  constructor(dependencies: RecoveryDependencies) {
    this.dependencies = dependencies;
  }

  async exclusively<T>(work: () => Promise<T>): Promise<T> {
    if (this.busy)
      throw new RpcError(
        'failed-precondition',
        'A recovery of this manager is already in progress. Wait for it to finish.',
      );
    this.busy = true;
    try {
      return await work();
    } finally {
      this.busy = false;
    }
  }

  async status(): Promise<GetRecoveryStatusResponse> {
    const { stateDirectory, store, refusal } = this.dependencies;
    const settings = await stateDirectory.loadSettings();
    const replicated = store();
    return {
      nodeId: settings?.nodeId ?? '',
      clusterId: settings?.clusterId ?? '',
      leaderAddress: replicated?.leadership().leaderAddress ?? '',
      ...(replicated?.position() ?? { term: 0, commitIndex: 0, appliedIndex: 0 }),
      members: replicated === undefined ? [] : membersOf(replicated),
      refusal: refusal(),
    };
  }

  async forceNewCluster(): Promise<ForceNewClusterResponse> {
    const { stateDirectory, clock, random, logger, store, halt, resume } = this.dependencies;
    const state = await this.mustHaveIdentity();
    const replicated = store();
    if (replicated === undefined) {
      throw new RpcError('failed-precondition', `This manager is not active in its cluster: ${this.whyNot()}`);
    }
    refuseWithQuorum(replicated);
    const dropped = membersOf(replicated).filter(({ nodeId }) => nodeId !== state.settings.nodeId);
    const raftId = Buffer.from(random.bytes(8)).toString('hex');
    await halt('It is being made the only member of its cluster.');
    try {
      const { nodeId, advertiseAddress: address } = state.settings;
      const raftDirectory = stateDirectory.raftPath;
      const log = await readWholeLog(raftDirectory, stateDirectory.lock);
      const replacement = await prepareReplacement(stateDirectory);
      await writeLoneMember({
        raftDirectory: replacement,
        lock: stateDirectory.lock,
        // A new id: the members that are dropped may come back, and must not be able to speak to this one.
        member: { raftId, nodeId, address },
        index: nextIndex(log.lastIndex),
        term: log.term,
        store: log.state.store,
      });
      const setAsidePath = await setAside(raftDirectory, clock.wallTimeMs(), replacement);
      const { unconfirmedEntries } = log;
      logger.warn('new-cluster-forced', { raftId, dropped: dropped.map((it) => it.nodeId), setAsidePath });
      return { raftId, dropped, unconfirmedEntries, setAsidePath };
    } finally {
      // With the old log when the new one did not come about.
      await resume(state);
    }
  }

  async rejoin(request: RejoinClusterRequest, signal: AbortSignal): Promise<RejoinClusterResponse> {
    const { stateDirectory, clock, logger, store, halt, startJoined } = this.dependencies;
    const present = await this.mustHaveIdentity();
    const managerAddresses = this.addressesToAsk(request, present);
    if (store()?.leadership().role === 'leader' && request.managerAddresses.length === 0) {
      throw new RpcError(
        'failed-precondition',
        'This manager is the leader of its cluster and does not need to rejoin.',
      );
    }
    const state = await this.asManager(present, managerAddresses, signal);
    const { advertiseAddress } = state.settings;
    const credentials = new NodeCredentials(state.certificates);
    // Before anything is moved: a machine that nobody takes in keeps what it has.
    const joined = await askToJoinOnce({ credentials, managerAddresses, advertiseAddress, raftId: '' }, signal);
    await halt('It is rejoining its cluster.');
    const hadLog = await RaftNode.isMember(stateDirectory.path);
    const setAsidePath = hadLog ? await setAside(stateDirectory.raftPath, clock.wallTimeMs()) : '';
    logger.warn('rejoined', { raftId: joined.raftId, setAsidePath });
    await startJoined(state, joined);
    return { raftId: joined.raftId, setAsidePath };
  }

  async rotateDataKey(): Promise<RotateDataKeyResponse> {
    const state = await this.mustHaveIdentity();
    const replicated = this.dependencies.store();
    if (replicated === undefined) {
      throw new RpcError('failed-precondition', `This manager is not active in its cluster: ${this.whyNot()}`);
    }
    const { keyCheck, filesOfEarlierKeys } = await replicated.rotateDataKey();
    return {
      nodeId: state.settings.nodeId,
      keyCheck: Buffer.from(keyCheck).toString('hex'),
      filesWithEarlierKeys: filesOfEarlierKeys,
    };
  }

  private addressesToAsk(request: RejoinClusterRequest, { settings }: NodeState): readonly string[] {
    const given = request.managerAddresses.map(resolveManagerAddress);
    const known = given.length > 0 ? given : settings.managerAddresses;
    const others = known.filter((address) => address !== settings.advertiseAddress);
    if (others.length > 0) return others;
    throw new RpcError(
      'invalid-argument',
      'No other manager is known on this node. Give the host:port of a working manager.',
    );
  }

  /** The identity with a manager's certificate: a worker that was promoted gets it here. */
  private async asManager(
    state: NodeState,
    managerAddresses: readonly string[],
    signal: AbortSignal,
  ): Promise<NodeState> {
    if (state.settings.role === 'manager') return state;
    const { stateDirectory, signer } = this.dependencies;
    const credentials = new NodeCredentials(state.certificates);
    const deadlineMs = RENEWAL_DEADLINE_MS;
    const renewed = await renewCertificate({ credentials, signer, managerAddresses, deadlineMs, signal }).catch(
      (error: Error) => {
        throw new RpcError('unavailable', error.message, { cause: error });
      },
    );
    const { nodeId } = state.settings;
    if (renewed.role !== 'manager') {
      throw new RpcError(
        'failed-precondition',
        `Node ${nodeId} is a worker. Run "swarmctl node promote ${nodeId}" on a manager first.`,
      );
    }
    await stateDirectory.saveCertificates(renewed.identity);
    const settings = await stateDirectory.updateSettings({ role: 'manager' });
    return { settings, certificates: renewed.identity };
  }

  private async mustHaveIdentity(): Promise<NodeState> {
    const state = await this.dependencies.stateDirectory.loadIdentity();
    if (state !== undefined) return state;
    throw new RpcError('failed-precondition', 'This machine is not part of a cluster, so there is nothing to recover.');
  }

  private whyNot(): string {
    return this.dependencies.refusal() || 'it is a worker.';
  }
}

function refuseWithQuorum(store: ReplicatedStore): void {
  const { leaderAddress, role } = store.leadership();
  if (role === 'leader' || leaderAddress !== '') {
    throw new RpcError(
      'failed-precondition',
      `The cluster has a leader (${leaderAddress}) and needs no recovery. Demote or remove the lost managers instead.`,
    );
  }
  const voters = store.members().filter(({ voter }) => voter);
  const reachable = voters.filter((member) => member.reachable);
  if (reachable.length < quorumSize(voters.length)) return;
  throw new RpcError(
    'failed-precondition',
    `${reachable.length} of ${voters.length} managers are reachable, which is a quorum. ` +
      'Wait for the election to finish.',
  );
}

function membersOf(store: ReplicatedStore): readonly RecoveryMember[] {
  return store.members().map(({ nodeId, address, voter, reachable }) => ({
    nodeId,
    hostname: store.view.get('node', nodeId)?.description?.hostname ?? '',
    address,
    voter,
    reachable,
  }));
}
