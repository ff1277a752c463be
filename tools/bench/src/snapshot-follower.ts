/**
 * Measures how a manager takes in the snapshot of its leader; started by snapshot.ts with the leader's
 * directory and an empty one. The bytes come from the leader's file and are opened here, where gRPC and TLS would be.
 */
import { join } from 'node:path';
import { mustExist } from '@skep/base';
import { createLogStore, RaftNode } from '@skep/manager/raft-node';
import type { RaftTransportEvents } from '@skep/ports';
import { DATA_KEY, LONE_MEMBER, loneNode, noTransport } from './lone-member.ts';
import { measure } from './snapshot-measure.ts';

const RAFT_ID = '00000000000000bb';
const [leaderDirectory = '', directory = ''] = process.argv.slice(2);

const leaderLog = await createLogStore(join(leaderDirectory, 'raft'), { dataKey: DATA_KEY });
await leaderLog.recover();
const snapshot = mustExist(await leaderLog.openSnapshot(), "the leader's snapshot");
const { meta, sizeBytes } = snapshot;

const connected = Promise.withResolvers<RaftTransportEvents>();
const options = {
  ...loneNode(directory, { nodeId: 'empty', address: 'empty:2377' }),
  createTransport: (events: RaftTransportEvents) => {
    connected.resolve(events);
    return noTransport;
  },
};
const follower = await RaftNode.join(options, { raftId: RAFT_ID, members: [LONE_MEMBER] });
const abort = new AbortController();
const running = follower.run(abort.signal);
const events = await connected.promise;
async function install(index: number): Promise<void> {
  const message = { from: LONE_MEMBER.raftId, to: RAFT_ID, term: meta.term, snapshot: { ...meta, index } };
  await events.onSnapshot({ kind: 'install-snapshot', ...message }, sizeBytes, snapshot.read());
  if (follower.position().appliedIndex !== index) throw new Error('the snapshot was not installed');
}
await measure('installed from a leader', () => install(meta.index), { sizeBytes: () => sizeBytes });
// As a follower that has fallen behind: it serves from the objects that it has until the new ones are all there.
await measure('reinstalled, same state', () => install(meta.index + 1), { sizeBytes: () => sizeBytes });
abort.abort();
await running;
await leaderLog.close();
process.disconnect();
