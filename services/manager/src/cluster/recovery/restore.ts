import { createHash } from 'node:crypto';
import { StateReader } from '@skep/adapter-manager-state';
import type { NodeState, StateDirectory } from '@skep/adapter-state-dir';
import { messageOf } from '@skep/base';
import type { RestoreClusterRequest, RestoreClusterResponse } from '@skep/contracts';
import { type Clock, type Logger, type Random, RpcError, type Signer } from '@skep/ports';
import type { Store } from '@skep/store';
import { newNode } from '../ca/bootstrap.ts';
import { certify } from '../ca/certify.ts';
import { serverRootsOf } from '../ca/trust.ts';
import { type LocalAddress, resolveAddressSettings } from '../local-node/addresses.ts';
import { RECEIVED_SNAPSHOT_BYTES_MAX } from '../raft/limits.ts';
import type { Joined } from '../raft/membership.ts';
import type { RaftNode } from '../raft/raft-node.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { adoptBackup, clusterOf, nextIndex } from './lone-cluster.ts';
import { writeLoneMember } from './raft-directory.ts';

/** As for a snapshot that a leader sends. */
const BACKUP_BYTES_MAX = RECEIVED_SNAPSHOT_BYTES_MAX;

type Header = Extract<RestoreClusterRequest, { kind: 'header' }>;

/**
 * Makes this machine the only manager of the cluster that was backed up. The certificate comes from the cluster's own
 * root, so that nodes of the old cluster trust it. Nothing is written before the whole backup has been read and
 * checked, and the identity comes last: until then the machine belongs to no cluster.
 */
export async function restoreCluster(
  dependencies: RecoveryDependencies,
  requests: AsyncIterable<RestoreClusterRequest>,
): Promise<RestoreClusterResponse> {
  const { stateDirectory, signer, clock, random, logger, hostname, localAddresses, resume } = dependencies;
  const present = await stateDirectory.loadSettings();
  if (present !== undefined) {
    throw new RpcError(
      'failed-precondition',
      `This node is already part of cluster ${present.clusterId}. ` +
        'Restore the backup on a machine that is not in a cluster.',
    );
  }
  stateDirectory.refuseUnusedState();
  const { header, store } = await receive(requests);
  const addresses = resolveAddressSettings(header, localAddresses());
  const cluster = clusterOf(store);
  const reserved = cluster.reservedRange === undefined ? {} : { reservedRange: cluster.reservedRange };
  const nowMs = clock.wallTimeMs();
  const node = newNode(random.objectId(), 'manager', hostname, nowMs);
  const subject = { nodeId: node.id, clusterId: cluster.id, role: 'manager' } as const;
  const { privateKeyPem, requestPem } = await signer.createRequest();
  const certificatePem = await certify(signer, cluster, { requestPem, subject, nowMs });
  const index = nextIndex(header.backup.appliedIndex);
  const formerManagerIds = adoptBackup(store, { node, index, atMs: nowMs, savedAtMs: header.backup.takenAtMs });
  const state: NodeState = {
    settings: { ...subject, managerAddresses: [addresses.advertiseAddress], ...addresses, ...reserved },
    certificates: { rootCertificatePem: serverRootsOf(cluster), certificatePem, privateKeyPem },
  };
  // What an attempt that was cut off has left would be in the way.
  await stateDirectory.removeIdentity();
  // Locking comes before any key is written, so none is ever stored plain and there is no data key to rotate.
  if (cluster.autolock?.enabled === true) await stateDirectory.lock.follow(cluster.autolock.unlockKey, async () => {});
  await stateDirectory.ensureDataKey();
  await writeLoneMember({
    raftDirectory: stateDirectory.raftPath,
    lock: stateDirectory.lock,
    member: {
      raftId: Buffer.from(random.bytes(8)).toString('hex'),
      nodeId: node.id,
      address: addresses.advertiseAddress,
    },
    index,
    term: header.backup.term,
    store,
  });
  await resume(state);
  await stateDirectory.saveIdentity(state);
  logger.warn('cluster-restored', { ...subject, backupIndex: header.backup.appliedIndex, ...addresses });
  const { advertiseAddress } = addresses;
  return { nodeId: node.id, clusterId: cluster.id, advertiseAddress, formerManagerIds };
}

/** Takes in a whole backup. Throws RpcError `invalid-argument` when it is none, or not all there. */
async function receive(requests: AsyncIterable<RestoreClusterRequest>): Promise<{ header: Header; store: Store }> {
  const reader = new StateReader();
  const hash = createHash('sha256');
  let header: Header | undefined;
  let sizeBytes = 0;
  for await (const request of requests) {
    if ((request.kind === 'header') !== (header === undefined)) throw invalid('it must begin with exactly one header');
    if (request.kind === 'header') {
      header = request;
    } else if (request.kind === 'data') {
      sizeBytes += request.data.length;
      if (sizeBytes > BACKUP_BYTES_MAX) throw invalid(`it is longer than ${BACKUP_BYTES_MAX} bytes`);
      hash.update(request.data);
      await readable(() => reader.take(request.data));
    } else {
      if (sizeBytes !== request.sizeBytes || !hash.digest().equals(request.digest)) {
        throw invalid('its data does not match its checksum');
      }
      const { store } = await readable(() => reader.finish());
      if (header === undefined || store.cluster()?.id !== header.backup.clusterId) {
        throw invalid('it contains a different cluster than its header names');
      }
      return { header, store };
    }
  }
  throw invalid('it is truncated');
}

async function readable<T>(read: () => T | Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    throw invalid(messageOf(error));
  }
}

/** What recovery needs of the process it works on. */
export interface RecoveryDependencies {
  readonly stateDirectory: StateDirectory;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** This machine's name, for people. */
  readonly hostname: string;
  readonly localAddresses: () => readonly LocalAddress[];
  /** The store while this process takes part in a cluster. */
  readonly store: () => (ReplicatedStore & Pick<RaftNode, 'rotateDataKey'>) | undefined;
  /** Why it takes no part although it has an identity; empty when it does. */
  readonly refusal: () => string;
  /** Stops taking part; resolves once nothing of the raft directory is in use. */
  readonly halt: (why: string) => Promise<void>;
  /** Takes part as the member that the raft directory says. */
  readonly resume: (state: NodeState) => Promise<void>;
  /** Takes part for the first time as the member that a leader has added. */
  readonly startJoined: (state: NodeState, joined: Joined) => Promise<void>;
}

function invalid(why: string): RpcError {
  return new RpcError('invalid-argument', `Cannot restore this backup: ${why}.`);
}
