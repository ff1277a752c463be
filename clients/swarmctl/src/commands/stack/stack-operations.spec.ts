import { STACK_LABEL } from '@skep/objects';
import { aNetwork, aService } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { anOperation, fakeLeader, NO_WRITES } from '../../../testing/fake-leader.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

const COMPOSE = 'services: { web: { image: "nginx:1" } }';
const WRITES = { ...NO_WRITES, updated: ['shop_web'] };
const PLAN = {
  ...{ versionIndex: 1, waitingTasks: 0, incomplete: false, networks: [], nodes: [], secrets: [], configs: [] },
  ...{
    volumes: [],
    services: [{ serviceId: '', name: 'shop_web', deed: 'update', fields: [], tasks: [], taskCount: 0 }],
  },
};
const REVISION = {
  ...{ id: 'shop/2', meta: { versionIndex: 1, createdAtMs: 1, updatedAtMs: 1 }, stack: 'shop', number: 2 },
  ...{ cause: 'deploy', user: 'ada', state: 'applying', error: '', rolledBack: false, content: '' },
  ...{ images: [], fileIds: [], completedServices: [] },
};

let manager, calls, leader;
/** What the leader says about the operation each time that it is asked. The last answer stays. */
let course;
const stack = (line, options) =>
  runCommandLine(['--host', manager.address, 'stack', ...line.split(' ')], { input: COMPOSE, ...options });
const next = () => anOperation({ revision: 2, ...(course.length > 1 ? course.shift() : course[0]) });

beforeEach(async () => {
  manager = await FakeManager.start();
  calls = [];
  leader = {
    ...fakeLeader(manager),
    submitDeploy: async () => ({ operation: next(), warnings: [] }),
    getOperation: async ({ id }) => (id === '' ? {} : { operation: next() }),
    cancelOperation: async () => ({ operation: anOperation() }),
  };
  const recorded = (name) => (request) => (calls.push({ name, ...request }), leader[name](request));
  manager.serveStacks(
    Object.fromEntries([...Object.keys(leader), 'rollBackStack'].map((name) => [name, recorded(name)])),
  );
  manager.operations = {
    listNetworks: async () => ({ networks: [], nextPageToken: '' }),
    listSecrets: async () => ({ secrets: [], nextPageToken: '' }),
    listConfigs: async () => ({ configs: [], nextPageToken: '' }),
    listVolumes: async () => ({ volumes: [], nextPageToken: '' }),
    planChanges: async () => PLAN,
    createNetwork: async ({ spec }) => ({ network: aNetwork({ spec }) }),
  };
});
afterEach(() => manager.stop());

const submitted = () => calls.filter(({ name }) => name === 'submitDeploy');

describe('stack deploy', () => {
  it.each([
    ['', '', undefined],
    ['restore', '', 'restore'],
    ['restore', '--rollback-on-failure ', 'rollback'],
    ['rollback', '--restore-on-failure ', 'restore'],
  ])('of a file that declares "%s", with the flag "%s", asks for %s', async (declared, flag, onFailure) => {
    course = [{ outcome: 'succeeded', writes: WRITES }];
    const input = declared ? `x-release: { on_failure: ${declared} }\n${COMPOSE}` : COMPOSE;
    expect((await stack(`deploy ${flag}-qc - shop`, { input })).code).toBe(0);
    expect(submitted()[0].onFailure).toBe(onFailure);
  });

  it('waits for the backup and the writes even with --detach', async () => {
    course = [
      { phase: 'backing-up', takesBackup: true },
      { phase: 'releasing', backupId: 'abcd1234', writes: WRITES },
    ];
    const { code, out } = await stack('deploy --backup -dqc - shop');
    expect([code, out]).toEqual([0, expect.stringContaining('backup abcd1234: taken\nshop_web: updated\n')]);
    expect(submitted()).toMatchObject([{ takesBackup: true, isAwaited: false }]);
  });

  it('asks for no backup and no restore if nothing would change', async () => {
    manager.operations.planChanges = async () => ({ ...PLAN, services: [] });
    course = [{ outcome: 'succeeded', revision: undefined, writes: NO_WRITES }];
    expect((await stack('deploy --backup --restore-on-failure -dqc - shop')).code).toBe(0);
    expect([submitted()[0].takesBackup, submitted()[0].onFailure]).toEqual([false, undefined]);
  });

  it.each([
    ['not-started', 1, 'Not\\nnow.\nSo it ended.\nNo service of shop was changed.\n'],
    ['rolled-back', 3, 'Not\\nnow.\nSo it ended.\n'],
  ])('ends the outcome %s with the code %d, the cause on one line and then the advice', async (outcome, code, err) => {
    course = [{ outcome, error: 'Not\nnow.', summary: 'So it ended.' }];
    expect(await stack('deploy -qc - shop')).toMatchObject({ code, err: expect.stringContaining(err) });
  });

  it('says at Ctrl-C that the deploy goes on, and follows it when it is repeated', async () => {
    course = [{ phase: 'releasing', writes: WRITES }];
    const { code, err } = await stack('deploy -qc - shop', { interrupted: AbortSignal.abort() });
    expect([code, err]).toEqual([3, expect.stringMatching(/goes on.*swarmctl stack cancel shop/)]);
    expect(calls.at(-1)).toMatchObject({ name: 'advanceDeploy', step: 'detached' });

    const operation = anOperation({ phase: 'releasing', revision: 2, command: submitted()[0].command });
    leader.beginDeploy = async () => ({ busyWith: REVISION, operation });
    course = [{ outcome: 'restored', summary: 'The former version is back.' }];
    expect(await stack('deploy -qc - shop')).toMatchObject({
      code: 3,
      err: expect.stringMatching(/Following it[^]*is back/),
    });
    expect(submitted()).toHaveLength(1);
  });

  it('changes nothing in a cluster whose leader cannot run it', async () => {
    leader.beginDeploy = async () => ({});
    expect(await stack('deploy -qc - shop')).toMatchObject({
      code: 1,
      out: '',
      err: expect.stringContaining('older Skep'),
    });
    expect(calls.at(-1)).toMatchObject({ name: 'advanceDeploy', step: 'unchanged' });
  });
});

it('follows a rollback that is repeated, instead of going another step back', async () => {
  course = [{ kind: 'rollback', outcome: 'succeeded' }];
  leader.rollBackStack = async () => ({
    revision: REVISION,
    operation: anOperation({ kind: 'rollback', phase: 'releasing' }),
  });
  await stack('rollback -q shop');
  const rollbacks = () => calls.filter(({ name }) => name === 'rollBackStack');
  const running = anOperation({ kind: 'rollback', phase: 'releasing', command: rollbacks()[0].command });
  leader.getOperation = async ({ id }) => ({ operation: id === '' ? running : next() });
  expect([(await stack('rollback -q shop')).code, rollbacks().length]).toEqual([0, 1]);
  expect([(await stack('rollback -q --to 1 shop')).code, rollbacks().length]).toEqual([0, 2]);
});

it.each([
  ['not-started', 0, 'No service was changed'],
  ['restored', 0, 'So it ended.'],
  ['stopped', 3, 'So it ended.'],
  ['succeeded', 1, 'before it could be cancelled'],
])('stack cancel ends the outcome %s with the code %d', async (outcome, code, text) => {
  course = [{ phase: 'closing' }, { outcome, summary: 'So it ended.' }];
  const result = await stack('cancel -q shop');
  expect([result.code, result.out + result.err]).toEqual([code, expect.stringContaining(text)]);
});

it('stack ls shows the phase and the wait', async () => {
  for (const id of ['blog', 'shop'])
    manager.services.set(id, aService({ id, spec: { annotations: { name: id, labels: { [STACK_LABEL]: id } } } }));
  const about = { subject: 'stack', subjectId: 'shop', stack: 'shop', title: '', sinceAtMs: 1 };
  manager.activities = [{ ...about, operation: 'upgrade', reason: 'backing up; waiting for node a' }];
  expect((await stack('ls')).out).toMatch(/OPERATION\nblog +1 +-\nshop +1 +upgrade: backing up; waiting for node a\n/);
});
