import { aNode, VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { OperationFailure } from '../../local-volumes/operation-errors.ts';
import { onAnyNodePatiently } from './any-node.ts';

it.each([
  ['waits for a stalled node', 60_000, () => Promise.resolve('saved'), 'saved'],
  ['gives a lost node up', 150_000, () => Promise.resolve('saved'), 'No node is ready'],
  [
    'does not repeat a failure with all nodes there',
    0,
    (count) => Promise.reject(new OperationFailure(`try ${count}`)),
    'try 1',
  ],
])('patient work %s', async (_, awayMs, work, want) => {
  const clock = new VirtualClock();
  const backAtMs = clock.monotonicMs() + awayMs;
  const isBack = () => clock.monotonicMs() >= backAtMs;
  const list = () => [aNode({ status: { state: isBack() ? 'ready' : 'down', sinceAtMs: 0 } })];
  const context = { clock, store: { view: { list } }, pool: { engines: () => (isBack() ? [{}] : []) } };
  let count = 0;
  const { signal } = new AbortController();
  const result = onAnyNodePatiently(context, () => work((count += 1)), signal).catch(({ message }) => message);
  await clock.advance(200_000);
  expect(await result).toMatch(new RegExp(`^${want}\\b`));
});
