import type { Cluster, ClusterSpec, GetClusterResponse, GetManagerStatusResponse } from '@skep/contracts';
import {
  DEFAULT_NODE_CERTIFICATE_GRACE_MS,
  ENCRYPTION_STAGE,
  formatCompactBytes,
  formatDuration,
  resolveImageCollection,
  resolveRebalance,
} from '@skep/objects';
import { describeBackupSettings } from '../volumes/backup-description.ts';
import { capitalise } from '../formatting/format.ts';
import { renderPairs, renderTable } from '../formatting/table.ts';

interface ClusterFacts extends Pick<GetClusterResponse, 'cluster' | 'addressPools'> {
  readonly archiveProblem?: string;
}

function describeImageCollection({ imageCollection }: ClusterSpec): string {
  const { highPercent, lowPercent, minimumAgeMs } = resolveImageCollection(imageCollection, undefined);
  if (highPercent === 100) return 'never';
  return `from ${highPercent}% disk usage down to ${lowPercent}%, images unused for ${formatDuration(minimumAgeMs)}`;
}

/** A human-readable description of the cluster, with its managers as the responding manager sees them. */
export function describeCluster(
  { cluster, addressPools, archiveProblem }: ClusterFacts,
  status: GetManagerStatusResponse,
  nameOf: (nodeId: string) => string,
): string {
  const pairs = renderPairs([
    ['Cluster', cluster.id],
    ['Name', cluster.spec.annotations.name],
    ['Feature level', String(cluster.featureLevel)],
    ['Address pools', `${cluster.spec.addressPools.join(', ')} in /${cluster.spec.subnetPrefixLength}`],
    ['Subnets', `${addressPools.subnetsFree} of ${addressPools.subnets} free`],
    ['Excluded ranges', addressPools.obstacles.join(', ')],
    ...addressPools.warnings.map((warning) => ['Warning', warning] as const),
    ['Rebalancing', describeRebalancing(cluster)],
    ['Task history', `${cluster.spec.taskHistoryLimit} per slot`],
    ['Privileged services', cluster.spec.allowPrivileged === true ? 'allowed' : 'not allowed'],
    ['Autolock', cluster.autolock?.enabled === true ? 'on' : undefined],
    ['Encryption', describeEncryption(cluster)],
    ['Image cleanup', describeImageCollection(cluster.spec)],
    ['Certificates', describeCertificates(cluster)],
    ['Daily image check', cluster.spec.checkImages === false ? 'off' : undefined],
    ['Prometheus', cluster.spec.prometheusUrl],
    ['Log driver', cluster.spec.defaultLogDriver?.name],
    ['Archive', describeArchive(cluster)],
    ['Archive error', archiveProblem],
    ...describeBackupSettings(cluster),
    ['Answered by', `${nameOf(status.nodeId)} (${status.role}, ${status.version})`],
    ['Term', String(status.term)],
    ['Committed', String(status.commitIndex)],
    ['Applied', String(status.appliedIndex)],
  ]);
  const rows = status.members.map((member) => [
    nameOf(member.nodeId),
    member.address,
    member.voter ? 'voter' : 'learner',
    member.raftId === status.leaderRaftId ? 'Leader' : capitalise(member.reachability),
    member.raftId,
  ]);
  return `${pairs}\n${renderTable(['MANAGER', 'ADDRESS', 'ROLE', 'STATUS', 'RAFT ID'], rows)}`;
}

function describeEncryption({ encryption }: Cluster): string {
  if (encryption === undefined) return 'off';
  if (!encryption.enabled) return 'being turned off';
  const { enforced } = ENCRYPTION_STAGE;
  return encryption.stage === enforced ? 'on' : `being turned on, step ${encryption.stage} of ${enforced}`;
}

function describeArchive({ redisArchive: redis }: Cluster): string | undefined {
  return redis && `${redis.url}, up to ${formatCompactBytes(redis.maxSizeBytes)} for ${formatDuration(redis.maxAgeMs)}`;
}

function describeCertificates({ spec, rootCa }: Cluster): string {
  const grace = formatDuration(spec.nodeCertificateGraceMs ?? DEFAULT_NODE_CERTIFICATE_GRACE_MS);
  const rotation = rootCa.rotation === undefined ? '' : '; root rotation in progress';
  return `valid for ${formatDuration(spec.nodeCertificateValidityMs)}, grace period ${grace}${rotation}`;
}

function describeRebalancing({ spec, rebalanceRequestedAtMs }: Cluster): string {
  const { mode, maxMoves, stabilityWindowMs } = resolveRebalance(spec);
  const asked = rebalanceRequestedAtMs === undefined ? '' : 'in progress (requested); ';
  return (
    `${asked}${mode}, ${maxMoves} at a time, at least ` + `${formatDuration(stabilityWindowMs)} between moves of a task`
  );
}
