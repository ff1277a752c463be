import { CertificateError, isSameSecret } from '@skep/adapter-x509';
import type {
  CaMethods,
  Cluster,
  IssueNodeCertificateRequest,
  IssueNodeCertificateResponse,
  Node,
  NodeRole,
} from '@skep/contracts';
import { dueRole } from '@skep/objects';
import {
  type CallContext,
  type CertificateSubject,
  type Clock,
  type Random,
  type RpcClient,
  RpcError,
  type RpcHandlers,
  type Signer,
} from '@skep/ports';
import { type Change, updateOf, versionOf } from '@skep/store';
import { Admission } from '../../state/admission.ts';
import { NodeRefusals } from '../../state/node-refusals.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { newNode } from './bootstrap.ts';
import { certify } from './certify.ts';
import { provenNode } from './proven-node.ts';
import { serverRootsOf } from './trust.ts';
import { findJoinRefusal, isUnclaimed, nodeIdOfJoin } from './joining-machine.ts';

/** However patient the caller: it comes back by itself. */
const PROPOSAL_DEADLINE_MS_MAX = 5_000;
/** A new id that exists already, or a cluster object that changed meanwhile: rare, and hardly twice in a row. */
const PROPOSAL_TRIES_MAX = 3;

/** Of a thousand machines that join at once, as in the dispatcher: others need the log as well. */
const ADMISSIONS_IN_FLIGHT_MAX = 32;

/** What the CA stands on. */
export interface CaDependencies {
  readonly store: ReplicatedStore;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  /** The CA of the manager that leads, over this manager's certificate; undefined when its address is not known. */
  readonly leaderClient: () => RpcClient<CaMethods> | undefined;
}

/** Handlers of the CA. Certificates are issued by the leader alone, because each one goes with a node object. */
export function createCaHandlers(dependencies: CaDependencies): RpcHandlers<CaMethods> {
  const authority = new CertificateAuthority(dependencies);
  return {
    getRootCertificate: async () => {
      const { certificate, rotation } = authority.cluster().rootCa;
      return { certificate, ...(rotation === undefined ? {} : { nextCertificate: rotation.certificate }) };
    },
    confirmRoot: async ({ digest }, { caller }) => {
      if (caller.kind === 'certificate') await recordSwitch(dependencies.store, caller.nodeId, digest);
      return {};
    },
    issueNodeCertificate: (request, context) => authority.issue(request, context),
  };
}

/** Records on the leader that a manager has switched to the new root. It repeats this until it sees the record. */
export async function recordSwitch(store: ReplicatedStore, nodeId: string, digest: string): Promise<void> {
  const cluster = store.view.cluster();
  const before = cluster?.rootCa.rotation;
  if (cluster === undefined || before?.digest !== digest || before.switchedManagerIds.includes(nodeId)) return;
  const rotation = { ...before, switchedManagerIds: [...before.switchedManagerIds, nodeId] };
  await store.propose(updateOf('cluster', { ...cluster, rootCa: { ...cluster.rootCa, rotation } }), {
    deadlineMs: PROPOSAL_DEADLINE_MS_MAX,
  });
}

class CertificateAuthority {
  private readonly dependencies: CaDependencies;
  private readonly refusals: NodeRefusals;
  private readonly admission = new Admission(ADMISSIONS_IN_FLIGHT_MAX);

  constructor(dependencies: CaDependencies) {
    this.dependencies = dependencies;
    this.refusals = new NodeRefusals(dependencies);
  }

  cluster(): Cluster {
    const cluster = this.dependencies.store.view.cluster();
    if (cluster !== undefined) return cluster;
    throw new RpcError('unavailable', 'This manager has not loaded the cluster state yet. Try again in a moment.');
  }

  async issue(request: IssueNodeCertificateRequest, context: CallContext): Promise<IssueNodeCertificateResponse> {
    const { role, isReadyLeader } = this.dependencies.store.leadership();
    if (role !== 'leader') return this.forward(request, context);
    if (!isReadyLeader) {
      throw new RpcError(
        'unavailable',
        'The leader has just been elected and is not ready yet. Try again in a moment.',
      );
    }
    if (request.token !== '') return this.admitInTurn(request, context);
    if (context.caller.kind === 'certificate') return this.renew(request, context.caller, context);
    const { proof, certificateRequest: requestPem } = request;
    if (proof !== undefined) {
      const nowMs = this.dependencies.clock.wallTimeMs();
      const node = await this.refusals.recording(() => provenNode(this.cluster(), { proof, requestPem, nowMs }));
      return this.renew(request, node, context);
    }
    throw new RpcError(
      'invalid-argument',
      'The request has neither a join token nor a valid node certificate. ' +
        'Use a token to join, or a certificate to renew.',
    );
  }

  private forward(request: IssueNodeCertificateRequest, context: CallContext): Promise<IssueNodeCertificateResponse> {
    const client = context.forwardedBy === undefined ? this.dependencies.leaderClient() : undefined;
    if (client === undefined) {
      throw new RpcError('unavailable', 'The cluster has no leader. Try again in a moment.');
    }
    return client.issueNodeCertificate(request, {
      deadlineMs: this.deadlineMs(context),
      signal: context.signal,
      forward: context,
    });
  }

  private async admitInTurn(
    request: IssueNodeCertificateRequest,
    context: CallContext,
  ): Promise<IssueNodeCertificateResponse> {
    let response: IssueNodeCertificateResponse | undefined;
    await this.admission.run(async () => {
      response = await this.admit(request, context);
    }, context.signal);
    if (response === undefined)
      throw new RpcError('cancelled', 'The joining node cancelled its request while it was queued.');
    return response;
  }

  /** A new node: the token says which role, the cluster which id. A repeated join gets the same node. */
  private async admit(
    request: IssueNodeCertificateRequest,
    context: CallContext,
  ): Promise<IssueNodeCertificateResponse> {
    const { store, random, clock } = this.dependencies;
    for (let tries = 1; ; tries += 1) {
      const cluster = this.cluster();
      const role = roleOfToken(request.token, cluster);
      const refusal = findJoinRefusal(request, cluster);
      if (refusal !== undefined) throw new RpcError('failed-precondition', refusal);
      const keyedId = nodeIdOfJoin(request, cluster.id, role);
      const earlier = keyedId === undefined ? undefined : store.view.get('node', keyedId);
      if (earlier !== undefined && isUnclaimed(earlier, role, store.members())) {
        return this.sign(request, { nodeId: earlier.id, role, clusterId: cluster.id }, cluster);
      }
      const id = keyedId !== undefined && earlier === undefined ? keyedId : random.objectId();
      const made = newNode(id, role, request.hostname, clock.wallTimeMs());
      const node: Node = request.machine?.paused ? { ...made, spec: { ...made.spec, availability: 'pause' } } : made;
      // Signed first: a request that can't be signed must not leave a node behind.
      const response = await this.sign(request, { nodeId: node.id, role, clusterId: cluster.id }, cluster);
      const outcome = await store.propose(
        {
          preconditions: [
            { kind: 'node', id: node.id, versionIndex: 0 },
            // The token must not have been rotated meanwhile.
            versionOf('cluster', cluster),
          ],
          actions: [{ action: 'create', kind: 'node', object: node }],
        },
        { deadlineMs: this.deadlineMs(context) },
      );
      if (outcome.kind === 'applied') return response;
      if (tries === PROPOSAL_TRIES_MAX) throw busy('the new node');
    }
  }

  /** A node that is known: it proves itself by its certificate, and gets the role that is its own now. */
  private async renew(
    request: IssueNodeCertificateRequest,
    caller: CertificateSubject,
    context: CallContext,
  ): Promise<IssueNodeCertificateResponse> {
    const { store } = this.dependencies;
    for (let tries = 1; ; tries += 1) {
      const cluster = this.cluster();
      const node = store.view.get('node', caller.nodeId);
      if (node === undefined || caller.clusterId !== cluster.id) {
        throw new RpcError(
          'permission-denied',
          `Node ${caller.nodeId} was removed from this cluster. Join it again with a join token.`,
        );
      }
      const role = dueRole(node);
      const response = await this.sign(request, { nodeId: node.id, role, clusterId: cluster.id }, cluster);
      if (role === node.role) return response;
      const outcome = await store.propose(roleChange(node, role), { deadlineMs: this.deadlineMs(context) });
      if (outcome.kind === 'applied') return response;
      if (tries === PROPOSAL_TRIES_MAX) throw busy(`node ${node.id}`);
    }
  }

  private async sign(
    request: IssueNodeCertificateRequest,
    subject: CertificateSubject,
    cluster: Cluster,
  ): Promise<IssueNodeCertificateResponse> {
    const { signer, clock, store } = this.dependencies;
    const { certificateRequest: requestPem } = request;
    try {
      const certificate = await certify(signer, cluster, { requestPem, subject, nowMs: clock.wallTimeMs() });
      const managerAddresses = store.members().map((member) => member.address);
      return {
        ...subject,
        certificate,
        rootCertificate: serverRootsOf(cluster),
        managerAddresses: managerAddresses.filter((it) => it !== ''),
        ...(cluster.reservedRange === undefined ? {} : { reservedRange: cluster.reservedRange }),
      };
    } catch (error) {
      if (error instanceof CertificateError && error.code === 'invalid-request') {
        throw new RpcError('invalid-argument', error.message, { cause: error });
      }
      throw error;
    }
  }

  private deadlineMs(context: CallContext): number {
    const leftMs = (context.deadlineAtMs ?? Number.POSITIVE_INFINITY) - this.dependencies.clock.wallTimeMs();
    if (leftMs <= 0) throw new RpcError('deadline-exceeded', 'The deadline passed before the request was processed.');
    return Math.min(leftMs, PROPOSAL_DEADLINE_MS_MAX);
  }
}

function roleOfToken(token: string, cluster: Cluster): NodeRole {
  const { joinTokens } = cluster.rootCa;
  // Both are compared, whichever fits: the time taken says nothing.
  const [isManager, isWorker] = [isSameSecret(token, joinTokens.manager), isSameSecret(token, joinTokens.worker)];
  if (isManager) return 'manager';
  if (isWorker) return 'worker';
  throw new RpcError(
    'invalid-argument',
    'The join token is not valid for this cluster, or it was rotated. Run `swarmctl join-token worker` on a manager ' +
      'to get the current one.',
  );
}

function roleChange(node: Node, role: NodeRole): Change {
  return updateOf('node', { ...node, role });
}

function busy(what: string): RpcError {
  return new RpcError('aborted', `Cannot store ${what}: it conflicted with other changes repeatedly. Try again.`);
}
