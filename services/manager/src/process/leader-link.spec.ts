import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { aCall, controlFixture } from '../../testing/control-fixture.ts';
import { LeaderRouter } from '../api/operator/forwarding.ts';
import { LeaderLink } from './leader-link.ts';

it.each([
  ['unary', { service: 'Control', name: 'removeService', effect: 'write' }, { reference: 'web' }],
  ['stream', { service: 'Logs', name: 'subscribeLogs', effect: 'read' }, { services: [], tasks: [], follow: false }],
])('runs a %s call on the successor of a leader that never answers the connection', async (kind, method, request) => {
  const directory = mkdtempSync(`${tmpdir()}/skep-link-`);
  const silent = createServer().listen(`${directory}/leader.sock`);
  const { store, clock } = controlFixture();
  store.setLeadership({ role: 'follower', leaderRaftId: 'a2', leaderAddress: `unix://${directory}/leader.sock` });
  const link = new LeaderLink(store, undefined);
  const router = new LeaderRouter({
    ...{ store, clock },
    leaderClient: (service) => link.client(service),
    connectToLeader: (signal) => link.whenConnected(signal),
  });
  const answer = router[kind](method, async () => 'ran here')(request, aCall());
  const [socket] = await once(silent, 'connection');
  onTestFinished(() => {
    link.close();
    socket.destroy();
    silent.close();
    rmSync(directory, { recursive: true });
  });
  store.setLeadership({ role: 'candidate', leaderRaftId: '', leaderAddress: '' });
  store.setLeadership({ role: 'leader', leaderRaftId: 'a1', leaderAddress: '10.0.0.1:2377' });
  expect(await answer).toBe('ran here');
  expect(store.subscriberCount).toBe(0);
});
