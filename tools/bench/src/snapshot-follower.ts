/**
 * Measures how a manager without a log takes in the snapshot of its leader; started by snapshot.ts with the leader's
 * directory and an empty one. The bytes come from the leader's file and are opened here, where gRPC and TLS would be.
 */
import { join } from 'node:path';
import { createLogStore, RaftNode } from '@skep/manager/raft-node';
import type { RaftTransportEvents } from '@skep/ports';
import { DATA_KEY, LONE_MEMBER, loneNode, noTransport } from './lone-member.ts';
import { measure } from './snapshot-measure.ts';

const RAFT_ID = '00000000000000bb';
const [leaderDirectory = '', directory = ''] = process.argv.slice(2);

const leaderLog = await createLogStore(join(leaderDirectory, 'raft'), { dataKey: DATA_KEY });
await leaderLog.recover();
const snapshot = await leaderLog.openSnapshot();
if (snapshot === undefined) throw new Error('the leader has no snapshot');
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
const message = { from: LONE_MEMBER.raftId, to: RAFT_ID, term: meta.term, snapshot: meta };
const install = (): Promise<void> =>
  events.onSnapshot({ kind: 'install-snapshot', ...message }, sizeBytes, snapshot.read());
await measure('installed from a leader', install, { sizeBytes: () => sizeBytes });
if (follower.position().appliedIndex !== meta.index) throw new Error('the snapshot was not installed');
abort.abort();
await running;
await leaderLog.close();
process.disconnect();
