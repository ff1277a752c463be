import { STACK_LABEL, volumeRemedy } from '@skep/objects';
import { aNode, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, operatorApiOf } from '../../../testing/control-fixture.ts';
import { computeActivities } from './activities.ts';
import { computeProblems } from './problems.ts';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
const CALM = { hasLeader: true, members: [] };

const node = (parts = {}) => [
  'node',
  aNode({
    id: 'n1',
    ...parts,
    status: { state: 'ready', message: '', address: '10.0.0.1', ...parts.status },
    description: { hostname: 'alpha', ...parts.description },
  }),
];
const DOWN = 'error: Node alpha is down: It has been down since 1970-01-01 00:00 UTC (no heartbeat).';
const START = 'Start the machine, its Docker Engine and skep-worker.';
const down = (parts) => node({ status: { state: 'down', message: 'no heartbeat' }, ...parts });
const web = ({ spec, ...parts } = {}) => [
  'service',
  aService({
    id: 's1',
    ...parts,
    spec: { annotations: { name: 'web' }, mode: { kind: 'replicated', replicas: 2 }, ...spec },
  }),
];
let made = 0;
const task = (slot, state, { error = '', ageMs = 0, ...parts } = {}) => [
  'task',
  aTask({ id: `t${(made += 1)}`, serviceId: 's1', slot, desiredState: 'running', status: { state, error }, ...parts }),
  ageMs,
];
const failed = (slot, error, ageMs = 0) => task(slot, 'failed', { error, ageMs, desiredState: 'shutdown' });
const awaitingVolume = (error, parts = {}) =>
  task(1, 'pending', {
    ...{ nodeId: '', spec: { container: { mounts: [{ type: 'volume', source: 'rows', target: '/rows' }] } } },
    status: { state: 'pending', error, explanation: { reasons: [{ code: 'local-volume' }] } },
    ...parts,
  });
const backingUp = [
  'pin',
  { id: 'rows', nodeId: 'n1', operation: { kind: 'backup', phase: 'saving', stopsUsers: true, startedAtMs: 0 } },
];
const running = () => [task(1, 'running'), task(2, 'running')];

function world(objects, cluster = {}) {
  const fixture = controlFixture();
  const { store } = fixture;
  store.seed({ action: 'update', kind: 'cluster', object: { ...store.view.cluster(), ...cluster } });
  const nowMs = store.view.cluster().meta.updatedAtMs;
  for (const [kind, given, ageMs = 0] of objects) {
    const timed = kind === 'task' && { status: { ...given.status, timestampMs: nowMs - ageMs } };
    store.seed({
      action: 'create',
      kind,
      object: { ...(typeof given === 'function' ? given(nowMs) : given), ...timed },
    });
  }
  return { ...fixture, nowMs };
}

function problemsIn(objects, { quorum = CALM, laterMs = 0, cluster } = {}) {
  const { store, nowMs } = world(objects, cluster);
  return computeProblems(store.view, quorum, nowMs + laterMs);
}

const linesOf = (...given) =>
  problemsIn(...given).map(({ severity, title, reason }) => `${severity}: ${title}: ${reason}`);
const titlesOf = (...given) => problemsIn(...given).map(({ title }) => title);

describe('kills for lack of memory', () => {
  const killed = (state, agesMs, parts) => [
    'task',
    (nowMs) => {
      const memoryKills = { count: agesMs.length, timesMs: agesMs.map((ageMs) => nowMs - ageMs) };
      return task(1, state, { desiredState: 'shutdown', status: { state, memoryKills }, ...parts })[1];
    },
  ];
  const isProblem = (...tasks) => {
    const { store, nowMs } = world([node(), web(), ...running()]);
    for (const [kind, make] of tasks) store.seed({ action: 'create', kind, object: make(nowMs) });
    return computeProblems(store.view, CALM, nowMs).some(({ title }) => title === 'web keeps running out of memory');
  };

  it('are a problem from the third in an hour, over all tasks', () => {
    expect(isProblem(killed('running', [0, 0]))).toBe(false);
    expect(isProblem(killed('running', [0, 0]), killed('failed', [59 * MINUTE]))).toBe(true);
    expect(isProblem(killed('running', [0, 0]), killed('failed', [61 * MINUTE]))).toBe(false);
  });

  it('end with the update that replaces their tasks', () => {
    const former = { spec: { forceUpdate: 7 } };
    expect(isProblem(killed('running', [0, 0, 0], former))).toBe(true);
    expect(isProblem(killed('shutdown', [0, 0, 0], former))).toBe(false);
  });
});

describe('a node', () => {
  const faults = (...items) => ({ description: { faults: { items } } });
  it.each([
    [{}, []],
    [{ status: { state: 'down', message: 'no heartbeat' } }, [`${DOWN} ${START}`]],
    [{ status: { state: 'down' }, spec: { availability: 'drain' } }, []],
    [{ status: { state: 'disconnected' }, description: { plannedStop: 'worker' } }, []],
    ...['disconnected', 'unknown'].map((state) => [
      { status: { state, mayBeStalled: true }, description: { plannedStop: 'worker' } },
      [expect.stringMatching(/^warning: The worker of node alpha is stopped: Its containers cannot resolve names/)],
    ]),
    [{ status: { state: 'disconnected', mayBeStalled: true }, spec: { availability: 'drain' } }, []],
    [{ status: { state: 'down', address: '' }, manager: {} }, []],
    [faults({ kind: 'disk filling', message: 'Free it.' }), ['warning: Node alpha: disk filling: Free it.']],
    [faults({ kind: 'disk full', message: 'Free it.', blocksTasks: true }), ['error: Node alpha: disk full: Free it.']],
  ])('with %j', (parts, expected) => {
    expect(linesOf([node(parts)])).toEqual(expected);
  });

  it('that is refused says why, even if it is drained', () => {
    const refusal = { reason: 'Expired.', command: 'extend' };
    const refused = node({ status: { state: 'down', refusal }, spec: { availability: 'drain' } });
    expect(problemsIn([refused])).toMatchObject([{ kind: 'node-down', severity: 'warning', ...refusal }]);
  });

  it('that manages shows the loss of its address, and what the workers need', () => {
    const lost = node({ id: 'm', manager: {}, status: { address: '' }, ...faults({ kind: 'address fault' }) });
    const quorum = { hasLeader: true, members: [{ nodeId: 'm', address: 'old:1', reachable: true }] };
    const lines = linesOf([lost, down()], { quorum }).join();
    expect(lines).toMatch(/lost its address, old:1.*swarmctl rejoin.*address fault/);
  });

  it.each([
    [['old:1'], true],
    [['old:1', 'new:1'], false],
  ])('that is down and knows the managers %j must rejoin: %s', (addresses, must) => {
    const quorum = { hasLeader: true, members: [{ nodeId: 'm', address: 'new:1', reachable: true }] };
    const [line] = linesOf([down({ description: { knownManagers: { addresses } } })], { quorum });
    expect(line.includes('"swarmctl rejoin new:1" on alpha')).toBe(must);
  });

  it('says why its manager is unreachable, while it has a session', () => {
    const quorum = { hasLeader: true, members: [{ nodeId: 'n1', address: 'a:1', reachable: false }] };
    const parts = { description: { managerProblem: 'It is locked.' } };
    expect(linesOf([node(parts)], { quorum }).join()).toContain('It is locked.');
    expect(linesOf([down(parts)], { quorum }).join()).not.toContain('It is locked.');
  });

  it('that is down explains what was on it', () => {
    const error = `volume "rows" is on node alpha, which is down. ${volumeRemedy('rows', 'unreachable')}`;
    const db = web({ id: 's2', spec: { annotations: { name: 'db' }, mode: { kind: 'replicated', replicas: 1 } } });
    const objects = [
      ...[down(), web(), task(1, 'running', { nodeId: 'n1' }), task(2, 'running', { nodeId: 'n2' })],
      ...[db, awaitingVolume(error, { serviceId: 's2' })],
      ['pin', { id: 'rows', nodeId: 'n1', backup: { error: 'The node is away.' } }],
    ];
    const members = [{ nodeId: 'n1', address: 'a:1', voter: true, reachable: false }];
    const [cause, ...effects] = problemsIn(objects, { quorum: { hasLeader: true, members } });
    expect(cause).toMatchObject({ kind: 'node-down', causeId: '' });
    expect(effects.map(({ kind, causeId }) => [kind, causeId])).toEqual(
      ['volume-wait', 'quorum', 'backup', 'replicas'].map((kind) => [kind, cause.id]),
    );
    expect(effects[0].reason).toBe(error);
  });

  it('that is down does not explain the crashes of a replacement', () => {
    const lost = task(1, 'running', { nodeId: 'n1', desiredState: 'shutdown', ageMs: MINUTE });
    const crashes = [3, 2, 1].map((age) => failed(1, 'exit 1', age * 1_000));
    const problems = problemsIn([down(), web(), lost, ...crashes, ...running()]);
    expect(problems).toMatchObject([{ kind: 'node-down' }, { title: 'web keeps restarting', causeId: '' }]);
  });
});

it('counts only voters for the quorum, and says when it is at risk or lost', () => {
  const member = (reachable, voter = true) => ({ nodeId: 'n1', address: 'a:1', voter, reachable });
  const members = [member(true), member(true), member(false), member(true, false)];
  expect(linesOf([node()], { quorum: { hasLeader: true, members } })).toEqual([
    'warning: Manager alpha is unreachable: No connection to a:1. 2 of 3 managers answer, and a quorum needs 2. ' +
      'If one more fails, nothing can change.',
  ]);
  expect(titlesOf([], { quorum: { hasLeader: false, members: [] } })).toEqual(['The cluster has no leader']);
});

describe('a service', () => {
  it.each([
    ['has failed long ago', [...running(), failed(1, 'exit 1', DAY)]],
    ['has just been created', []],
    ['is starting', [task(1, 'running'), task(2, 'starting')]],
    ['is stopped for a backup', [awaitingVolume('busy'), backingUp]],
  ])('that %s is no problem', (_, tasks) => {
    expect(linesOf([web(), ...tasks])).toEqual([]);
  });

  it.each([
    ['error: web runs 0 of 2 tasks: Last failure: new', [failed(1, 'old', 9), failed(2, 'new'), task(1, 'starting')]],
    ['error: web runs 0 of 2 tasks: no node', [failed(1, 'exit 1'), task(2, 'pending', { error: 'no node' })]],
    ['warning: web runs 1 of 2 tasks: Last failure: exit 1', [task(1, 'running'), failed(2, 'exit 1', DAY)]],
    [
      'warning: web keeps restarting: Last failure: c',
      [...running(), failed(1, 'a', 9), failed(1, 'b', 5), failed(1, 'c')],
    ],
  ])('is reported as "%s"', (expected, tasks) => {
    expect(problemsIn([web(), ...tasks])).toMatchObject([{ id: 'service/s1/tasks', command: 'swarmctl why web' }]);
    expect(linesOf([web(), ...tasks])).toEqual([expected]);
  });

  it('is a problem if it takes too long to start', () => {
    const objects = [web(), task(1, 'running'), task(2, 'starting')];
    expect(linesOf(objects, { laterMs: 6 * MINUTE })).toEqual(['warning: web runs 1 of 2 tasks: a task is starting']);
  });

  it.each([
    ['a task is starting', [task(1, 'starting'), task(2, 'preparing')]],
    ['waiting for the backup of volume "rows"', [awaitingVolume('busy'), backingUp]],
  ])('that serves nobody is in progress, and after a minute a problem: %s', (reason, tasks) => {
    const { store, nowMs } = world([web(), ...tasks]);
    expect(computeActivities(store.view, [], nowMs).at(-1)).toMatchObject({ title: 'web', reason });
    expect(linesOf([web(), ...tasks], { laterMs: MINUTE - 1 })).toEqual([]);
    expect(linesOf([web(), ...tasks], { laterMs: MINUTE })).toEqual([`error: web runs 0 of 2 tasks: ${reason}`]);
  });

  it('that cannot reach its volume stays a problem during a backup that has stopped nothing', () => {
    const [, pin] = backingUp;
    const copying = ['pin', { ...pin, operation: { ...pin.operation, stopsUsers: false } }];
    expect(titlesOf([web(), awaitingVolume('its node is paused'), copying])).toEqual(['web runs 0 of 2 tasks']);
  });

  it('whose update cannot run where its volume is, is a problem', () => {
    const holdReason = 'volume: volume "rows" is elsewhere';
    const updateStatus = { state: 'updating', startedAtMs: 0, message: holdReason, holdReason };
    const updated = web({ updateStatus, specVersion: 2, spec: { task: { container: { image: 'new' } } } });
    expect(titlesOf([updated, ...running()])).toEqual(['The update of web waits for a volume']);
  });

  it.each([
    ['is served', {}, 80, []],
    ['has the wrong port', {}, 8000, [expect.stringMatching(/^error: web has not opened .*port 80 .*0\.0\.0\.0:8000/)]],
    ['has no replica', {}, undefined, [expect.stringMatching(/Nothing serves a\.test: Service web is to run no task/)]],
    ['has no proxy', { enabled: false }, 80, ['warning: Nothing serves a.test: The proxy is not enabled.']],
    [
      'has no proxy node',
      { constraints: ['node.hostname==x'] },
      80,
      ['warning: Nothing serves a.test: No node runs the proxy.'],
    ],
  ])('whose route %s', (_, proxy, port, expected) => {
    const routes = { items: [{ host: 'a.test', path: '', tls: 'off', allowedAddresses: [] }] };
    const routePorts =
      port === 80
        ? { open: [80], closed: [], listeners: [] }
        : { open: [], closed: [80], listeners: [`0.0.0.0:${port}`] };
    const tasks =
      port === undefined
        ? []
        : [task(1, 'running', { status: { state: 'running', routePorts: { ...routePorts, lost: [] } } })];
    const service = web({ spec: { routes, mode: { kind: 'replicated', replicas: tasks.length } } });
    const cluster = { proxy: { enabled: true, constraints: [], ...proxy } };
    expect(linesOf([service, ...tasks], { cluster, laterMs: MINUTE })).toEqual(expected);
  });

  it('that runs once is a problem only if it fails', () => {
    const spec = { mode: { kind: 'replicated', replicas: 1 }, task: { restart: { condition: 'none' } } };
    const once = web({ spec });
    const ended = (state) => task(1, state, { desiredState: 'shutdown', spec: once[1].spec.task, error: 'exit 1' });
    expect(titlesOf([once, ended('complete')], { laterMs: DAY })).toEqual([]);
    expect(titlesOf([once, ended('failed')], { laterMs: DAY })).toEqual(['web failed']);
  });

  it.each([
    ['updating', 'update in progress', []],
    ['canary', 'waiting for promotion', []],
    ['paused', 'update paused by an operator', []],
    ['rollback-completed', 'rollback completed', []],
    ['paused', 'update paused due to a failure', ['The update of web failed, and is paused']],
    ['rollback-paused', 'rollback paused due to a failure', ['The rollback of web failed, and is paused']],
    [
      'rollback-completed',
      'rollback completed; the update failed due to x',
      ['The update of web failed, and was rolled back'],
    ],
  ])('whose update is %s with "%s"', (state, message, expected) => {
    const failureReason = /due to .*/.exec(message)?.[0];
    expect(titlesOf([web({ updateStatus: { state, message, failureReason } }), ...running()])).toEqual(expected);
  });

  it('is no longer reported an hour after its automatic rollback', () => {
    const message = 'rollback completed; the update failed due to x';
    const rolledBack = (completedAtMs) =>
      web({ updateStatus: { state: 'rollback-completed', message, failureReason: 'due to x', completedAtMs } })[1];
    expect(titlesOf([['service', rolledBack], ...running()], { laterMs: 59 * MINUTE })).toHaveLength(1);
    expect(titlesOf([['service', rolledBack], ...running()], { laterMs: 61 * MINUTE })).toEqual([]);
  });
});

it.each([
  [[], []],
  [['failed', 'succeeded'], []],
  [['succeeded', 'failed'], ['The last run of web failed']],
  [['failed', 'running'], ['The last run of web failed']],
])('judges a job with the runs %j', (states, expected) => {
  const runs = states.map((state, at) => ({ iteration: at + 1, state, message: '' }));
  const job = web({ spec: { mode: { kind: 'replicated-job' } }, jobStatus: { iteration: runs.length, runs } });
  expect(titlesOf([job])).toEqual(expected);
});

it('reports a deploy that the leader rolled back, until the next one', () => {
  const revision = (number, cause, user) => ['revision', { id: `shop/${number}`, stack: 'shop', number, cause, user }];
  expect(titlesOf([revision(3, 'rollback', '')])).toEqual(['The deploy of shop failed, and was rolled back']);
  expect(titlesOf([revision(3, 'rollback', ''), revision(4, 'deploy', 'ci')])).toEqual([]);
  expect(titlesOf([revision(3, 'rollback', 'ann')])).toEqual([]);
});

it.each([
  ['has never run', undefined, ['The deploy of shop failed']],
  ['has run since', 1, []],
])('blames a failed deploy for a starting task only if its service %s', (_, runningSinceMs, expected) => {
  const service = web({ spec: { annotations: { labels: { [STACK_LABEL]: 'shop' }, name: 'web' } } });
  const { task: spec } = service[1].spec;
  const ended = task(1, 'shutdown', { spec, desiredState: 'shutdown', status: { state: 'shutdown', runningSinceMs } });
  const revision = ['revision', { id: 'shop/1', stack: 'shop', number: 1, cause: 'deploy', state: 'failed' }];
  const { store, clock } = world([revision, service, ended]);
  clock.pass(1_000);
  const status = { state: 'starting', timestampMs: clock.wallTimeMs() };
  for (const slot of [1, 2])
    store.seed({ action: 'create', kind: 'task', object: task(slot, '', { spec, status })[1] });
  expect(computeProblems(store.view, CALM, clock.wallTimeMs()).map(({ title }) => title)).toEqual(expected);
});

it.each([
  [[], `${START} If the machine is lost for good, run "swarmctl volume restore --lost-node alpha".`],
  [[{ nodeId: 'n1', voter: true, reachable: true }], 'Its manager answers, so check that its worker is running.'],
])('suggests a restore for a node that is down only if nothing on it answers: %j', (members, remedy) => {
  const lines = linesOf([down(), ['pin', { id: 'rows', nodeId: 'n1' }]], { quorum: { hasLeader: true, members } });
  expect(lines).toEqual([`${DOWN} ${remedy}`]);
});

it.each([
  ['copying', 'volume cancel rows'],
  ['installing', 'node rm --force alpha'],
])('says how to end a restore that is %s on a lost node', (phase, command) => {
  const operation = { kind: 'restore', phase, volumes: ['rows'], sourceNodeId: 'n1', targetNodeId: 'n1' };
  expect(linesOf([down(), ['pin', { id: 'rows', nodeId: 'n1', operation }]])).toContainEqual(
    expect.stringContaining(`run "swarmctl ${command}", and then "swarmctl volume restore --lost-node alpha".`),
  );
});

it('names a lost node by its ID once its replacement has the same name', () => {
  const replacement = ['node', aNode({ id: 'n9', description: { hostname: 'alpha' } })];
  expect(linesOf([down(), replacement, ['pin', { id: 'rows', nodeId: 'n1' }]])[0]).toContain('--lost-node n1"');
});

describe('a down node whose machine has joined again', () => {
  const again = (names, state = 'ready') => [
    'node',
    aNode({ id: 'n9', status: { state }, description: { hostname: 'alpha', volumes: { names } } }),
  ];
  const pin = (id, parts = {}) => ['pin', { id, nodeId: 'n1', ...parts }];
  const during = (kind, phase) => ({
    operation: { kind, phase, volumes: ['rows'], sourceNodeId: 'n1', targetNodeId: 'n1' },
  });
  const adviceOf = (...objects) => linesOf([down(), ...objects]).find((line) => line.includes('--lost-node'));

  it('has its volumes adopted, and only the others restored', () => {
    expect(adviceOf(again(['rows']), pin('rows'), pin('files'))).toBe(
      `${DOWN} ${START} Another node of that name has a copy of rows. ` +
        'If it is the same machine, run "swarmctl volume adopt --all n9". ' +
        'Only for data that is lost for good, run "swarmctl volume restore --lost-node n1".',
    );
  });

  it('has an operation cancelled first', () => {
    expect(adviceOf(again(['rows']), pin('rows', during('backup', 'saving')))).toContain(
      'run "swarmctl volume cancel rows", and then "swarmctl volume adopt --all n9".',
    );
  });

  it.each([
    ['it has other volumes only', again(['cache']), pin('rows')],
    ['it is down too', again(['rows'], 'down'), pin('rows')],
    ['a restore was replacing its data', again(['rows']), pin('rows', during('restore', 'installing'))],
  ])('is offered no adoption if %s', (_, ...objects) => {
    expect(adviceOf(...objects)).not.toContain('adopt');
  });
});

it('reports a backup that is overdue', () => {
  const backups = { items: [{ volume: 'rows', schedule: { cron: '@daily', timeZone: '' } }] };
  const mounts = [{ type: 'volume', source: 'rows', target: '/rows' }];
  const objects = [web({ spec: { backups, task: { container: { mounts } } } }), ...running()];
  expect(titlesOf(objects)).toEqual([]);
  expect(linesOf(objects, { laterMs: 2 * DAY })).toEqual([
    'error: The backup of volume rows is overdue: None has succeeded.',
  ]);
});

it.each([
  [undefined, '', []],
  [undefined, 'refused', ['a.test has no certificate']],
  [60, '', []],
  [25, 'refused', ['The certificate of a.test cannot be renewed']],
  [10, '', ['The certificate of a.test expires soon']],
  [-1, '', ['The certificate of a.test has expired']],
])('judges a certificate with %s days left and the error "%s"', (days, error, expected) => {
  const routes = { items: [{ host: 'a.test', path: '', tls: 'internal', allowedAddresses: [] }] };
  const certificate = (nowMs) => {
    const issued = { source: 'internal', notBeforeMs: nowMs + (days - 90) * DAY, notAfterMs: nowMs + days * DAY };
    return { id: 'a.test', error, ...(days !== undefined && { issued }) };
  };
  const cluster = { proxy: { enabled: true, constraints: [] } };
  expect(titlesOf([web({ spec: { routes } }), ...running(), ['certificate', certificate]], { cluster })).toEqual(
    expected,
  );
});

it("shows a viewer only its stacks' problems, without hidden values", async () => {
  const inStack = (id, stack) =>
    web({
      id,
      spec: {
        annotations: { name: `${stack}_web`, labels: { [STACK_LABEL]: stack } },
        task: { container: { env: ['KEY=hunter2'] } },
      },
    });
  const spec = { annotations: { name: 'ann', labels: {} }, role: 'viewer', stacks: ['shop'] };
  const { dependencies, store } = world([
    ...[
      down(),
      inStack('s1', 'shop'),
      inStack('s2', 'blog'),
      ['user', { id: 'ann', spec, certificateFingerprint: '' }],
    ],
    ...['s1', 's2'].map((serviceId) => task(1, 'pending', { serviceId, error: 'bad value hunter2' })),
  ]);
  const caller = { kind: 'user', userId: 'ann', fingerprint: '', address: 'a:1' };
  const { problems } = await operatorApiOf(dependencies).Problems.listProblems({}, aCall({ caller }));
  expect(problems.filter(({ kind }) => kind !== 'quorum').map(({ title }) => title)).toEqual([
    'Node alpha is down',
    'shop_web runs 0 of 2 tasks',
  ]);
  expect(problems[1].reason).toMatch(/^bad value (?!hunter2)/);

  const { Control } = operatorApiOf(dependencies);
  const judge = (serviceId) =>
    Control.judgeServices({ changes: [{ serviceId, specVersion: 1 }], timeoutMs: 0 }, aCall({ caller }));
  const listing = { references: [], labels: {}, pageSize: 0, pageToken: '', withStates: true };
  const updateStatus = { state: 'paused', startedAtMs: 0, message: '', failureReason: 'bad value hunter2' };
  store.seed({ action: 'update', kind: 'service', object: { ...store.view.get('service', 's1'), updateStatus } });
  const inspected = await Control.getService({ reference: 's1' }, aCall({ caller }));
  for (const answer of [inspected, await judge('s1'), await Control.listServices(listing, aCall({ caller }))]) {
    expect(JSON.stringify(answer)).toMatch(/^(?!.*hunter2).*bad value/);
  }
  await expect(judge('s2')).rejects.toMatchObject({ code: 'permission-denied' });
});

it.each([
  ['was just promoted', {}, {}, 0],
  ['has not joined for a minute', {}, { laterMs: MINUTE }, 1],
  ['says why it has not joined', { managerProblem: 'It was removed.' }, {}, 1],
  ['has joined', {}, { laterMs: MINUTE, quorum: { ...CALM, members: [{ nodeId: 'n1', reachable: true }] } }, 0],
])('judges a manager that %s', (_, description, options, count) => {
  const titles = problemsIn([node({ spec: { role: 'manager' }, description })], options).map(({ title }) => title);
  expect(titles).toEqual(Array(count).fill('Manager alpha has not joined the other managers'));
});
