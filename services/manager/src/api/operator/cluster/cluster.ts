import { computeIpv6PoolFill, computePoolFill } from '@skep/allocation';
import { compareText } from '@skep/base';
import type {
  Cluster,
  ClusterEncryption,
  ControlMethods,
  JoinTokens,
  NodeRole,
  UpdateClusterRequest,
} from '@skep/contracts';
import { deepEqual, describeObstacles, ENCRYPTION_STAGE, findUnfitNodes, validateClusterSpec } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { FEATURE_LEVEL_SUPPORTED, type StoreView, updateOf } from '@skep/store';
import { redactCluster } from '../../../state/presentation.ts';
import { memberOfNode } from '../../../state/members.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { refuseProblems, versionMismatch } from '../base/errors.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';

type ClusterMethod =
  | 'getCluster'
  | 'updateCluster'
  | 'rebalanceCluster'
  | 'getJoinTokens'
  | 'rotateJoinToken'
  | 'getManagerStatus';

/** The cluster itself: settings, join tokens, and the state of this manager. */
export function clusterHandlers(
  access: StoreAccess,
  dependencies: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, ClusterMethod>> {
  const { store, clock, createJoinToken, selfNodeId, productVersion } = dependencies;
  return {
    getCluster: async (request, context) => {
      const view = await access.read(context, request);
      const cluster = mustHaveCluster(view);
      const { total, used, routes, ...fill } = computePoolFill(view, cluster);
      const warnings = [...fill.warnings, ...computeIpv6PoolFill(view, cluster).warnings];
      const addressPools = { subnets: total, subnetsFree: total - used, obstacles: routes, warnings };
      return { cluster: redactCluster(cluster), addressPools, ...access.mark(request) };
    },

    updateCluster: async (request, context) => ({
      cluster: redactCluster(await access.write(context, (view) => planUpdate(view, request))),
    }),

    rebalanceCluster: async (_request, context) => ({
      cluster: redactCluster(await access.write(context, (view) => planRebalance(view, clock.wallTimeMs()))),
    }),

    getJoinTokens: async (_request, context) => {
      const { rootCa } = mustHaveCluster(await access.read(context));
      const addresses = store.members().map((member) => member.address);
      return {
        tokens: rootCa.joinTokens,
        managerAddresses: addresses.filter((address) => address !== '').sort(compareText),
      };
    },

    rotateJoinToken: async ({ role }, context) => ({
      tokens: await access.write(context, (view) => planRotation(view, role, createJoinToken)),
    }),

    getManagerStatus: async () => {
      const { role, leaderRaftId } = store.leadership();
      const { term, commitIndex, appliedIndex } = store.position();
      const members = store.members();
      return {
        nodeId: selfNodeId,
        raftId: memberOfNode(members, selfNodeId)?.raftId ?? '',
        role,
        leaderRaftId,
        term,
        commitIndex,
        appliedIndex,
        members: members.map(({ reachable, ...member }) => ({
          ...member,
          reachability: reachable ? 'reachable' : 'unreachable',
        })),
        version: productVersion,
        featureLevel: FEATURE_LEVEL_SUPPORTED,
      };
    },
  };
}

/** Requests one rebalancing of the tasks. An earlier request that is not finished starts again. */
export function planRebalance(view: StoreView, nowMs: number): WritePlan<Cluster> {
  const before = mustHaveCluster(view);
  const { id } = before;
  return {
    kind: 'change',
    change: updateOf('cluster', { ...before, rebalanceRequestedAtMs: nowMs }),
    result: (commit) => objectIn(commit, 'cluster', id),
  };
}

/** Settings that every node's data plane was built on. */
const FIXED_SETTINGS = ['vxlanPort'] as const;

function planUpdate(view: StoreView, { versionIndex, spec, encrypt }: UpdateClusterRequest): WritePlan<Cluster> {
  const before = mustHaveCluster(view);
  const { id, meta } = before;
  if (meta.versionIndex !== versionIndex) {
    throw versionMismatch({ objectKind: 'cluster', id, wanted: versionIndex, found: meta.versionIndex });
  }
  refuseProblems(validateClusterSpec(spec));
  if (spec.annotations.name !== before.spec.annotations.name) {
    throw new RpcError('invalid-argument', 'annotations.name: the cluster cannot be renamed. Keep its current name.');
  }
  const fixed = FIXED_SETTINGS.find((setting) => !deepEqual(spec[setting], before.spec[setting]));
  if (fixed !== undefined) {
    throw new RpcError('invalid-argument', `${fixed}: cannot be changed after the cluster is created. Keep its value.`);
  }
  const encryption = encrypt === undefined ? undefined : planEncryption(view, before, encrypt);
  const { encryptionFailure: _, ...withoutFailure } = before;
  const after = { ...(encrypt === undefined ? before : withoutFailure), spec, ...(encryption && { encryption }) };
  if (deepEqual(after, before)) return { kind: 'unchanged', result: before };
  return {
    kind: 'change',
    change: updateOf('cluster', after),
    result: (commit) => objectIn(commit, 'cluster', id),
  };
}

function planRotation(
  view: StoreView,
  role: NodeRole,
  createJoinToken: (rootCertificatePem: string) => string,
): WritePlan<JoinTokens> {
  const cluster = mustHaveCluster(view);
  const { id, rootCa } = cluster;
  const joinTokens = { ...rootCa.joinTokens, [role]: createJoinToken(rootCa.certificate) };
  const object: Cluster = { ...cluster, rootCa: { ...rootCa, joinTokens } };
  return {
    kind: 'change',
    change: updateOf('cluster', object),
    result: (commit) => objectIn(commit, 'cluster', id).rootCa.joinTokens,
  };
}

/** The cluster object. Throws failed-precondition until the cluster's very first change is applied. */
export function mustHaveCluster(view: StoreView): Cluster {
  const cluster = view.cluster();
  if (cluster === undefined)
    throw new RpcError('failed-precondition', 'The cluster is not initialised yet. Try again.');
  return cluster;
}

/** The setting that starts the switch. Undefined if that was already asked for. */
function planEncryption(view: StoreView, cluster: Cluster, enabled: boolean): ClusterEncryption | undefined {
  if (enabled === (cluster.encryption?.enabled ?? false)) return undefined;
  const unfit = enabled ? findUnfitNodes(view.list('node')) : [];
  if (unfit.length > 0) {
    throw new RpcError('failed-precondition', `Encryption cannot be turned on. ${describeObstacles(unfit)}`);
  }
  return { enabled, stage: cluster.encryption?.stage ?? ENCRYPTION_STAGE.tunnels };
}
