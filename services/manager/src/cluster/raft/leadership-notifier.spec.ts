import { expect, it } from 'vitest';
import type { Leadership } from '../../state/replicated-store.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { LeadershipNotifier } from './leadership-notifier.ts';

const BEFORE: Required<Leadership> = {
  role: 'follower',
  term: 1,
  leaderRaftId: 'a',
  leaderAddress: 'a:2377',
  isReadyLeader: false,
  isQuorumLost: false,
};
/** Differs in every field; one that is added to the type must be added here, and is then tried. */
const OTHER: Required<Leadership> = {
  role: 'leader',
  term: 2,
  leaderRaftId: 'b',
  leaderAddress: 'b:2377',
  isReadyLeader: true,
  isQuorumLost: true,
};

it.each(Object.entries(OTHER))('tells once of another %s', (field, value) => {
  const news = new LeadershipNotifier(BEFORE, silentLogger());
  const told: Leadership[] = [];
  news.subscribe((leadership) => told.push(leadership));
  const changed = { ...BEFORE, [field]: value };
  for (const now of [BEFORE, changed, changed]) news.publish({ ...now });
  expect(told).toEqual([changed]);
});
