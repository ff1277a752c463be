/** One follower of the scale benchmark, in its own process. It answers each message from its parent with one. */
import { once } from 'node:events';
import { countBuffersAsHeap } from '@skep/adapter-system';
import { type Joined, RaftNode } from '@skep/manager/raft-node';
import { loopbackMember, type MemberIdentity } from './loopback-member.ts';
import type { FollowerReport } from './scale-scenario.ts';

const READ_DEADLINE_MS = 60_000;

countBuffersAsHeap();
process.on('disconnect', () => process.exit());

const counts = { elections: 0, silenceMaxMs: 0, logBytes: 0, snapshotsTaken: 0, snapshotsInstalled: 0 };
let heardAtMs: number | undefined;
let countedIndex = 0;

const member = await loopbackMember(JSON.parse(process.argv[2] ?? '') as MemberIdentity, (events) => ({
  ...events,
  onMessages: (from, received) => {
    // Requests for votes are dropped here and at the leader. An election is counted, and the run continues.
    const messages = received.filter(({ kind }) => kind !== 'pre-vote');
    if (messages.length === 0) return true;
    const nowMs = performance.now();
    counts.silenceMaxMs = Math.max(counts.silenceMaxMs, nowMs - (heardAtMs ?? nowMs));
    heardAtMs = nowMs;
    for (const { index, data } of messages.flatMap((message) => (message.kind === 'append' ? message.entries : []))) {
      if (index > countedIndex) counts.logBytes += data.length;
      countedIndex = Math.max(countedIndex, index);
    }
    return events.onMessages(from, messages);
  },
  onSnapshot: (...snapshot) => {
    counts.snapshotsInstalled += 1;
    return events.onSnapshot(...snapshot);
  },
}));
process.send?.(member.options.self.address);

const [joined] = (await once(process, 'message')) as [Joined];
const observer = { observeSnapshot: () => void (counts.snapshotsTaken += 1) };
const node = await RaftNode.join({ ...member.options, observer }, joined);
node.onLeadershipChange(({ role }) => {
  if (role !== 'follower') counts.elections += 1;
});
member.run(node);

process.on('message', () => void report());
process.send?.('running');

/** Waits until it has applied everything that the leader has committed. */
async function report(): Promise<void> {
  await node.readBarrier({ deadlineMs: READ_DEADLINE_MS });
  const { user, system } = process.cpuUsage();
  const sent: FollowerReport = { ...counts, cpuMs: (user + system) / 1000, taskCount: node.view.count('task') };
  process.send?.(sent);
  counts.silenceMaxMs = 0;
}
