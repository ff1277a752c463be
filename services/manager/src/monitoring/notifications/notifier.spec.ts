import { aNode, aService, aTask } from '@skep/objects/testing';
import { aCluster, SimRandom, VirtualClock } from '@skep/testing';
import { afterEach, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { NO_FAILURES } from '../../../testing/no-failures.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { receiverProblems } from '../problems/receiver-problems.ts';
import { ReplicationError } from '../../state/replicated-store.ts';
import { Notifier } from './notifier.ts';
import { withReport } from './outbox.ts';

const EMPTY = { format: 'json', periodMs: 30_000, reported: [], ended: [], outbox: [], droppedCount: 0 };

let stopLeader;
afterEach(() => stopLeader());

function setUp() {
  const clock = new VirtualClock();
  const store = new MemoryReplicatedStore(clock);
  store.seed(
    { action: 'create', kind: 'cluster', object: aCluster() },
    { action: 'create', kind: 'node', object: aNode() },
  );
  const sent = [];
  const answers = {};
  const send = async ({ url, body = '{}' }, signal) => {
    sent.push({ url, ...JSON.parse(body) });
    if (answers[url] === 'hang') await clock.sleep(1e9, signal);
    return answers[url] ?? { error: '' };
  };
  const dependencies = { failures: NO_FAILURES, store, clock, send, random: new SimRandom(1), logger: silentLogger() };
  const lead = () => {
    const term = new AbortController();
    const running = new Notifier(dependencies).run(term.signal);
    stopLeader = () => (term.abort(), running);
  };
  lead();
  return {
    ...{ store, sent, answers },
    pass: (seconds) => clock.advance(seconds * 1_000),
    changeLeader: () => stopLeader().then(lead),
    add: (id, more) => store.seed({ action: 'create', kind: 'receiver', object: { ...EMPTY, id, url: id, ...more } }),
    stored: (id) => store.view.get('receiver', id),
    setNode: (state) => store.seed({ action: 'update', kind: 'node', object: aNode({ status: { state } }) }),
  };
}

it('delivers a waiting message under a new leader, with the same ID and before the next one', async () => {
  const { add, setNode, pass, sent, answers, stored, changeLeader } = setUp();
  add('a');
  answers.a = { error: 'HTTP 503' };
  setNode('disconnected');
  await pass(60);
  await changeLeader();
  setNode('unknown');
  await pass(60);
  expect(stored('a')).toMatchObject({ outbox: [{ problemCount: 1 }], lastAttempt: answers.a });
  setNode('ready');
  await pass(40);
  const [failed] = sent.splice(0);
  delete answers.a;
  await pass(600);
  expect(sent).toMatchObject([{ event: 'problem', id: failed.id }, { event: 'resolved' }]);
  expect(stored('a')).toMatchObject({ outbox: [], lastAttempt: { error: '' }, droppedCount: 0 });
});

it('sends no more than a viewer may read', async () => {
  const { store, add, pass, sent } = setUp();
  const service = aService({ spec: { task: { container: { env: ['PASSWORD=hunter2'] } } } });
  const status = { state: 'preparing', error: 'bad hunter2' };
  const task = aTask({ serviceId: service.id, slot: 1, spec: service.spec.task, desiredState: 'running', status });
  const error = 'The dump command in task db.1.abc exited with code 1: bad s3cret. Try it with "swarmctl exec".';
  store.seed(
    { action: 'create', kind: 'service', object: service },
    { action: 'create', kind: 'task', object: task },
    {
      action: 'create',
      kind: 'pin',
      object: { id: 'rows', nodeId: aNode().id, backup: { error, quoted: { outputs: ['bad s3cret'] } } },
    },
  );
  add('a');
  await pass(3_600);
  expect(sent.flatMap(({ problems }) => problems.map(({ reason }) => reason))).toEqual([
    'bad <redacted>',
    `${error.replace('bad s3cret', '<redacted>')} None has succeeded.`,
  ]);
});

it('gives a message up after 30 attempts, or at once if it is refused', async () => {
  const { add, setNode, pass, sent, answers, stored } = setUp();
  Object.assign(answers, { a: { error: 'HTTP 503' }, b: { error: 'HTTP 400', isFinal: true } });
  add('a');
  add('b');
  setNode('down');
  await pass(5 * 3_600);
  const attempts = sent.filter(({ problems }) => problems[0].kind === 'node-down');
  expect(['a', 'b'].map((id) => attempts.filter(({ url }) => url === id).length)).toEqual([30, 1]);
  // The second message of each is about the other receiver.
  expect(stored('a')).toMatchObject({ outbox: [{ problems: [{ kind: 'receiver' }] }], droppedCount: 1 });
  expect(stored('b')).toMatchObject({ outbox: [], droppedCount: 2 });
}, 60_000);

it('tells only the others of a receiver that keeps failing, until a delivery succeeds', async () => {
  const { store, add, setNode, pass, sent, answers } = setUp();
  answers.a = { error: 'HTTP 410' };
  add('a');
  add('b');
  setNode('down');
  await pass(36);
  expect([sent.length, receiverProblems(store.view)]).toEqual([2, []]);
  await pass(60);
  expect(receiverProblems(store.view)).toHaveLength(1);
  delete answers.a;
  await pass(200);
  expect(receiverProblems(store.view)).toEqual([]);
  expect(sent.filter(({ text }) => text.includes('receiver a'))).toMatchObject([
    { url: 'b', event: 'problem' },
    { url: 'b', event: 'resolved' },
  ]);
});

it('counts failed heartbeats across errors and leaders, and then stops writing', async () => {
  const { store, add, pass, answers, changeLeader } = setUp();
  answers.beat = { error: 'HTTP 502' };
  add('beat', { format: 'heartbeat', periodMs: 60_000 });
  await pass(90);
  expect(receiverProblems(store.view)).toEqual([]);
  answers.beat = { error: 'HTTP 503' };
  await changeLeader();
  await pass(10);
  expect(receiverProblems(store.view)).toMatchObject([{ title: 'Heartbeats do not reach the receiver beat' }]);
  const { versionIndex } = store.view;
  await pass(300);
  expect(store.view.versionIndex).toBe(versionIndex);
});

it('serves other receivers while one hangs, and forgets a removed one', async () => {
  const { store, add, setNode, pass, sent, answers } = setUp();
  answers.a = 'hang';
  add('a');
  add('b');
  setNode('down');
  await pass(40);
  setNode('ready');
  await pass(40);
  store.seed({ action: 'remove', kind: 'receiver', id: 'a' });
  add('a', { url: 'c' });
  setNode('down');
  await pass(40);
  const expected = ['a problem', 'b problem', 'b resolved', 'b problem', 'c problem'];
  expect(sent.map(({ url, event }) => `${url} ${event}`).sort()).toEqual(expected.sort());
});

it('writes nothing while nothing changes, and sends heartbeats only with a quorum', async () => {
  const { store, add, setNode, pass, sent } = setUp();
  add('a');
  add('beat', { format: 'heartbeat', periodMs: 60_000 });
  setNode('down');
  await pass(90);
  const { versionIndex } = store.view;
  sent.length = 0;
  await pass(600);
  expect(sent).toEqual(Array(10).fill({ url: 'beat' }));
  store.failBarriers(new ReplicationError('no-quorum', 'No quorum.'));
  await pass(600);
  expect(sent).toHaveLength(10);
  store.failBarriers(undefined);
  await pass(60);
  expect(sent.length).toBeGreaterThan(10);
  expect(store.view.versionIndex).toBe(versionIndex);
});

it('drops the oldest message from a full outbox', () => {
  const report = { reported: [], ended: [], began: [], resolved: [{ id: 'p' }] };
  let receiver = EMPTY;
  for (let id = 0; id < 23; id += 1) receiver = withReport(receiver, report, id, 0);
  expect([receiver.outbox.length, receiver.outbox[0].id, receiver.droppedCount]).toEqual([20, 3, 3]);
});
