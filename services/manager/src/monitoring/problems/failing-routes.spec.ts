import { EMPTY_META, STACK_LABEL } from '@skep/objects';
import { aCluster, aNode, aService, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
import { failingRoutesRecorder } from './failing-routes.ts';
import { computeProblems } from './problems.ts';

const FAILING = { requestCount: 2, serverErrorCount: 2 };
const GOOD = { requestCount: 2 };

function aSite() {
  const store = new Store();
  let [nowMs, index, seconds, recorder] = [0, 0, [], undefined];
  const apply = (change) => store.apply((index += 1), { preconditions: [], ...change, atMs: nowMs });
  const create = (kind, object) =>
    apply({ actions: [{ action: 'create', kind, object: { meta: EMPTY_META, ...object } }] });
  const annotations = { name: 'shop_web', labels: { [STACK_LABEL]: 'shop' } };
  const service = aService({ spec: { annotations, routes: { items: [{ host: 'shop.test', path: '', port: 80 }] } } });
  const node = aNode();
  const routePorts = { open: [80], closed: [], lost: [], listeners: [] };
  create('cluster', { ...aCluster(), proxy: { enabled: true, constraints: [] } });
  create('node', node);
  create('service', service);
  create(
    'task',
    aTask({
      serviceId: service.id,
      nodeId: node.id,
      spec: service.spec.task,
      status: { state: 'running', routePorts },
    }),
  );
  nowMs = 3_600_000;
  const routeCounts = (_, windowMs) => {
    const sum = (key) => [key, seconds.slice(-windowMs / 1_000).reduce((all, one) => all + Number(one[key] ?? 0), 0)];
    return Object.fromEntries(['requestCount', 'serverErrorCount', 'deflectedCount'].map(sum));
  };
  const elect = () => {
    [seconds, recorder] = [[], failingRoutesRecorder({ routeCounts }, { isRechecking: () => false })];
  };
  elect();
  /** Returns the routes' problems after that many seconds of these answers. */
  const pass = (count, answers = {}) => {
    for (let second = 0; second < count; second += 1) {
      nowMs += 1_000;
      seconds.push(answers);
      recorder.compute(store, service.id, nowMs).changes.forEach(apply);
    }
    return computeProblems(store, { hasLeader: true, members: [] }, nowMs).filter(({ kind }) => kind === 'route');
  };
  return { create, elect, pass, writeCount: () => index };
}

it('reports a minute of errors with one write, names the release before, and ends with them', () => {
  const { create, pass, writeCount } = aSite();
  create('revision', { id: 'shop/6', stack: 'shop', number: 6, cause: 'deploy', state: 'succeeded', fileIds: [] });
  const before = writeCount();
  expect(pass(59, FAILING)).toEqual([]);
  expect(pass(200, FAILING)).toMatchObject([
    {
      title: 'shop_web mostly answers 5xx on shop.test',
      reason: expect.stringMatching(/^120 of 120 requests failed .* just after revision 6 of shop\.$/),
      command: 'swarmctl route errors shop.test',
    },
  ]);
  expect(writeCount()).toBe(before + 1);
  expect(pass(15, GOOD)).toEqual([]);
});

it.each([
  [3_500_000, /just after the restore of volume shop_data\.$/],
  [1_000_000, /UTC\.$/],
])('names a restore at %d only if it is recent, and counts no redirects', (startedAtMs, reason) => {
  const { create, pass } = aSite();
  const items = [{ kind: 'restore', error: '', startedAtMs, volumes: [], parameters: {} }];
  create('pin', { id: 'shop_data', stack: 'shop', nodeId: '', history: { items } });
  expect(pass(65, { ...FAILING, requestCount: 4, deflectedCount: 2 })[0].reason).toMatch(reason);
});

it('names the release with which the errors began, and not the next attempt', () => {
  const { create, pass } = aSite();
  for (const [number, answers] of [GOOD, FAILING, FAILING].entries()) {
    create('revision', {
      id: `shop/${number}`,
      stack: 'shop',
      number,
      cause: 'deploy',
      state: 'succeeded',
      fileIds: [],
    });
    pass(8, answers);
  }
  expect(pass(60, FAILING)[0].reason).toContain('just after revision 1 of shop');
});

it('outlasts a change of leader, but not three minutes of silence', () => {
  const { elect, pass } = aSite();
  pass(65, FAILING);
  elect();
  expect(pass(170)).toHaveLength(1);
  expect(pass(15)).toEqual([]);
});

it('ignores a burst between silences, even after an earlier error', () => {
  const { pass } = aSite();
  pass(1, FAILING);
  pass(25);
  expect(pass(26, FAILING)).toEqual([]);
  expect(pass(60)).toEqual([]);
});

it('ignores a burst, a minority of errors and maintenance', () => {
  const { create, pass } = aSite();
  const some = { requestCount: 3, serverErrorCount: 1 };
  expect(pass(90, some)).toEqual([]);
  expect(pass(10, { requestCount: 500, serverErrorCount: 500 })).toEqual([]);
  create('maintenance', { id: 'shop' });
  expect(pass(90, FAILING)).toEqual([]);
});
