import { planStack } from '@skep/deploy';
import { expect, it } from 'vitest';
import { server, StackWorld } from '../../../../testing/stack-world.ts';

const DIGEST = '0123456789abcdef';
const revision = { origin: { message: 'note' }, warningDigests: () => [DIGEST, 'no digest'] };
const file = (tag) => ({
  worker: server('worker'),
  web: server(`web:${tag}`, 'data:/data', { deploy: { replicas: 2 } }),
  db: server(`db:${tag}`, 'other:/data', { deploy: { update_config: { order: 'start-first' } } }),
});

it('tells what stands from what a deploy does, in the same words in each deploy and in a plan', async () => {
  const world = new StackWorld();
  const standing = [];
  const onStandingWarning = (message) => standing.push(message);
  for (const tag of [1, 2]) {
    expect(await world.release(file(tag), { onStandingWarning })).toEqual([expect.stringContaining('can corrupt')]);
  }
  const plan = await planStack(world.client('Control'), world.request(file(2), {}), undefined, onStandingWarning);
  expect(plan).not.toHaveProperty('standingWarnings');
  expect(standing).toEqual([expect.stringContaining('is pinned'), standing[0], standing[0]]);
});

it('remembers the digests, and warns of the message of a deploy that changes nothing', async () => {
  const world = new StackWorld();
  expect(await world.release({ db: server() }, { revision })).toEqual([]);
  expect(await world.release({ db: server() }, { revision })).toEqual([expect.stringContaining('is no revision')]);
  const { revisions, warnings } = await world.client('Stacks').listRevisions({ stack: 'shop', withWarnings: true });
  expect([warnings.items, revisions[0].warnings]).toEqual([[DIGEST], undefined]);
});
