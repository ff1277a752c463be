import { type ChildProcess, fork, type Serializable } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { X509Signer } from '@skep/adapter-x509';
import { addMember, RaftNode, type RaftNodeOptions } from '@skep/manager/raft-node';
import type { KeyAndCertificate } from '@skep/ports';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { loopbackMember, type MemberIdentity } from './loopback-member.ts';
import type { FollowerReport } from './scale-scenario.ts';

const CERTIFICATE_MS = 24 * 3_600_000;
const JOIN_DEADLINE_MS = 10_000;
const POLL_MS = 10;

export interface ScaleManagers {
  /** Runs in this process. */
  readonly leader: RaftNode;
  /** Commits that are missing from the leader's archive. */
  readonly droppedCommits: () => number;
  /** Resolves when every follower has applied all that the leader has committed. */
  readonly askFollowers: () => Promise<readonly FollowerReport[]>;
}

/** Starts a leader and its followers, and resolves when all are voters. The followers end with this process. */
export async function startManagers(
  directory: string,
  followerCount: number,
  observer: NonNullable<RaftNodeOptions['observer']>,
): Promise<ScaleManagers> {
  const root = await new X509Signer().createRoot('scale', Date.now());
  const member = await loopbackMember(await createIdentity(root, directory, 'leader'), (events) => ({
    ...events,
    // See scale-follower.ts.
    onMessages: (from, messages) =>
      events.onMessages(
        from,
        messages.filter(({ kind }) => kind !== 'pre-vote'),
      ),
  }));
  const leader = await RaftNode.bootstrap({ ...member.options, observer });
  member.run(leader);
  while (!leader.leadership().isReadyLeader) await sleep(POLL_MS);
  const followers: ChildProcess[] = [];
  for (let at = 0; at < followerCount; at += 1) {
    const identity = await createIdentity(root, directory, `follower${at}`);
    const follower = fork(createRequire(import.meta.url).resolve('./scale-follower.ts'), [JSON.stringify(identity)]);
    follower.on('exit', (code) => {
      throw new Error(`${identity.nodeId} exited with ${code ?? 'a signal'}`);
    });
    const [address] = (await once(follower, 'message')) as [string];
    const request = { nodeId: identity.nodeId, address, featureLevel: FEATURE_LEVEL_SUPPORTED };
    await ask(follower, await addMember(leader, member.options.random, request, { deadlineMs: JOIN_DEADLINE_MS }));
    while (leader.members().some(({ voter }) => !voter)) await sleep(POLL_MS);
    followers.push(follower);
  }
  return {
    leader,
    droppedCommits: () => member.droppedCommits(),
    askFollowers: () => Promise.all(followers.map((follower) => ask(follower, 'report') as Promise<FollowerReport>)),
  };
}

async function ask(follower: ChildProcess, message: Serializable): Promise<unknown> {
  follower.send(message);
  const [answer] = (await once(follower, 'message')) as [unknown];
  return answer;
}

async function createIdentity(root: KeyAndCertificate, directory: string, nodeId: string): Promise<MemberIdentity> {
  const signer = new X509Signer();
  const { privateKeyPem, requestPem } = await signer.createRequest();
  const subject = { nodeId, role: 'manager', clusterId: 'scale' } as const;
  const validity = { nowMs: Date.now(), durationMs: CERTIFICATE_MS };
  const certificatePem = await signer.issue(root, requestPem, subject, validity);
  const pems = { rootCertificatePem: root.certificatePem, certificatePem, privateKeyPem };
  return { nodeId, stateDirectory: join(directory, nodeId), pems };
}
