import { type NodeCredentials, renewCertificate } from '@skep/adapter-grpc';
import type { StateDirectory } from '@skep/adapter-state-dir';
import type { Clock, Logger, Signer } from '@skep/ports';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { Joined } from '../raft/membership.ts';
import { askToJoinOnce, isMemberRefusal } from './ask-to-join.ts';

/** How often a member that has no leader, or is not listed, asks whether it still is one. */
const LOOK_PERIOD_MS = 3_000;
const ASK_DEADLINE_MS = 3_000;
/** For a demoted node's certificate of a worker. The leader notes a moment after the removal that it may have one. */
const RENEWAL_DEADLINE_MS = 10_000;
const RENEWAL_TRIES_MAX = 5;
const RENEWAL_PAUSE_MS = 1_000;

export interface FormerMemberOptions {
  readonly store: ReplicatedStore;
  readonly nodeId: string;
  readonly raftId: string;
  readonly advertiseAddress: string;
  readonly credentials: NodeCredentials;
  readonly stateDirectory: StateDirectory;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Resolves with the reason when the cluster says that this member was removed; undefined when the signal aborts first.
 * A removed member hears nothing more from the others, not even of its removal, so it has to ask.
 */
export async function untilRemoved(options: FormerMemberOptions, signal: AbortSignal): Promise<string | undefined> {
  const { store, raftId, advertiseAddress, credentials, clock } = options;
  while (!signal.aborted) {
    await clock.sleep(LOOK_PERIOD_MS, signal);
    const { role, leaderAddress } = store.leadership();
    // One that has applied its removal keeps its leader; one that has not got its addition yet is not listed either.
    const isListed = store.members().some((member) => member.raftId === raftId);
    if (signal.aborted || role === 'leader' || (leaderAddress !== '' && isListed)) continue;
    const managerAddresses = otherAddresses(options);
    try {
      // A member that asks with its own id and address changes nothing.
      const wish = { credentials, managerAddresses, advertiseAddress, raftId, deadlineMs: ASK_DEADLINE_MS };
      await askToJoinOnce(wish, signal);
    } catch (error) {
      if (isMemberRefusal(error)) return error.message;
    }
  }
  return undefined;
}

/**
 * Gets a demoted node the certificate of a worker, so that it does not come back as a manager, and then removes its
 * log, which holds the cluster's keys. The log must be closed. Never rejects: what is left undone here, the worker
 * does. Returns whether the node has become a worker.
 */
export async function becomeWorker(options: FormerMemberOptions, signal: AbortSignal): Promise<boolean> {
  const { credentials, stateDirectory, signer, clock, logger } = options;
  for (let tries = 1; tries <= RENEWAL_TRIES_MAX && !signal.aborted; tries += 1) {
    try {
      const renewed = await renewCertificate({
        credentials,
        signer,
        managerAddresses: otherAddresses(options),
        deadlineMs: RENEWAL_DEADLINE_MS,
        signal,
      });
      if (renewed.role === 'worker') {
        await stateDirectory.saveCertificates(renewed.identity);
        await stateDirectory.removeLog();
        // Last: from here on the machine may be promoted again, and begin another log.
        await stateDirectory.updateSettings({ role: 'worker', managerAddresses: renewed.managerAddresses });
        logger.info('node-demoted', { nodeId: renewed.nodeId });
        return true;
      }
    } catch (error) {
      logger.warn('certificate-not-renewed', { error });
      return false;
    }
    await clock.sleep(RENEWAL_PAUSE_MS, signal);
  }
  return false;
}

/**
 * For a node that may have been promoted again before it became a worker. If the leader adds it as a new member, this
 * removes the old member's log, which must be closed. Otherwise it returns undefined, and the log stays.
 */
export async function joinAgain(options: FormerMemberOptions, signal: AbortSignal): Promise<Joined | undefined> {
  const { credentials, advertiseAddress, stateDirectory, logger } = options;
  const wish = { credentials, managerAddresses: otherAddresses(options), advertiseAddress, raftId: '' };
  const joined = await askToJoinOnce(wish, signal).catch((error: unknown) => {
    logger.warn('raft-join-failed', { error });
    return undefined;
  });
  if (joined !== undefined) await stateDirectory.removeLog();
  return joined;
}

function otherAddresses({ store, nodeId }: FormerMemberOptions): readonly string[] {
  return store
    .members()
    .filter((member) => member.nodeId !== nodeId)
    .map(({ address }) => address);
}
