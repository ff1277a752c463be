import { anId, aNode } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

const OPERATION = {
  id: 'op',
  kind: 'move',
  state: 'running',
  phase: 'copying',
  volumes: ['db'],
  sourceNodeId: anId('w1'),
  targetNodeId: anId('w2'),
  stopsUsers: false,
  startedAtMs: 0,
  endedAtMs: 0,
  error: '',
  notes: [],
  parameters: {},
  cancelRequested: false,
  stoppedContainerIds: [],
  needsCleanup: false,
};
const VOLUME = { state: 'pinned', nodeId: anId('w1'), hostname: 'w1', stack: '', driver: 'local', remedy: '' };
const LISTS = { driverOptions: {}, labels: {}, copies: [], services: ['pg'], containers: [] };
const update = (operation, doneBytes = 0, totalBytes = 0) => ({
  operation: { ...OPERATION, ...operation },
  doneBytes,
  totalBytes,
  awaitedNode: '',
});

let manager;
const swarmctl = (line, options) =>
  runCommandLine(line.split(' '), { environment: { SKEP_HOST: manager.address }, ...options });
const availability = () => manager.nodes.find(({ id }) => id === anId('w1')).spec.availability;

/** Each watch gets the next list. An error in it ends the stream. */
function answerWatches(...watches) {
  manager.volumeOperations.watchVolumeOperation = async (_request, _context, out) => {
    for (const item of watches.shift()) await (item instanceof Error ? Promise.reject(item) : out.write(item));
  };
}

beforeEach(async () => {
  manager = await FakeManager.start();
  manager.nodes.push(...['w1', 'w2'].map((hostname) => aNode({ id: anId(hostname), description: { hostname } })));
  manager.volumeOperations.moveVolume = async () => ({ operation: OPERATION });
});
afterEach(() => manager.stop());

it('follows a move through a change of leader, with a line for each tenth', async () => {
  answerWatches(
    [update({}, 512, 1024), update({}, 520, 1024), new RpcError('unavailable', 'The leader changed.')],
    [update({ phase: 'final-copy' }), update({ state: 'succeeded', notes: ['A note.'] })],
  );
  expect(await swarmctl('volume move db w2')).toEqual({
    code: 0,
    out: 'db\n',
    err: 'db: copying 512 B of 1 KiB\ndb: final copy\nA note.\n',
  });
});

it('redraws a bar on a terminal, and fails with the move', async () => {
  answerWatches([update({}, 0, 100), update({}, 50, 100), update({ state: 'failed', error: 'The disk is full.' })]);
  const { code, out, err } = await swarmctl('volume move db w2', { isTty: true });
  expect({ code, out }).toEqual({ code: 1, out: '' });
  expect(err).toContain(`\u001b[1A\r\u001b[Jdb: copying [${'='.repeat(14)}>${' '.repeat(15)}] 50 B of 100 B\n`);
  expect(err).toContain('The move of volume "db" failed. The disk is full.');
});

it('shows that a move stands still, although the leader sends nothing', async () => {
  const stalled = Promise.withResolvers();
  manager.volumeOperations.watchVolumeOperation = async (_request, _context, out) => {
    await out.write(update({}, 50, 100));
    await stalled.promise;
    await out.write(update({ state: 'succeeded' }));
  };
  let nowMs = 0;
  const now = () => {
    if (nowMs > 0) stalled.resolve();
    return (nowMs += 1_000);
  };
  expect((await swarmctl('volume move db w2', { isTty: true, now })).err).toContain('50 B of 100 B, 0 B/s\n');
});

it('says that the move continues when it is interrupted', async () => {
  const { code, err } = await swarmctl('volume move db w2', { interrupted: AbortSignal.abort() });
  expect(code).toBe(3);
  expect(err).toContain('"swarmctl volume cancel db"');
});

it.each([
  ['cancelled', 0],
  ['succeeded', 1],
])('waits for a cancellation, which ends as %s', async (state, code) => {
  manager.volumeOperations.cancelVolumeOperation = async () => ({ operation: OPERATION });
  answerWatches([update({ state })]);
  expect((await swarmctl('volume cancel db')).code).toBe(code);
});

it('moves the other volumes, but does not drain, when one cannot move', async () => {
  const volumes = [
    { ...VOLUME, ...LISTS, name: 'bound' },
    { ...VOLUME, ...LISTS, name: 'db' },
    { ...VOLUME, ...LISTS, name: 'nfs', driverOptions: { type: 'nfs' } },
    { ...VOLUME, ...LISTS, name: 'other', nodeId: anId('w2') },
  ];
  const asked = [];
  manager.volumePins.listLocalVolumes = async () => ({ volumes, warnings: [] });
  manager.volumeOperations.moveVolume = async ({ name }) => {
    asked.push(name);
    if (name === 'bound') throw new RpcError('failed-precondition', 'It has driver options.');
    return { operation: OPERATION };
  };
  answerWatches([update({ state: 'succeeded' })]);
  const { code, err } = await swarmctl('node update --availability drain --move-volumes w1');
  expect({ code, asked, availability: availability() }).toEqual({
    code: 1,
    asked: ['bound', 'db'],
    availability: 'active',
  });
  expect(err).toMatch(/It has driver options[^]*Node w1 was not drained/);
});

it('warns of members on one node, and stops a drain at the first unhealthy service', async () => {
  const volumes = ['db', 'db2'].map((name) => ({ ...VOLUME, ...LISTS, name }));
  const asked = [];
  manager.volumePins.listLocalVolumes = async () => ({ volumes, warnings: [] });
  manager.volumeOperations.moveVolume = async ({ name }) => {
    asked.push(name);
    return { operation: OPERATION, warnings: { items: ['Two members.'] } };
  };
  answerWatches([update({ state: 'succeeded', unhealthy: 'The service pg is not healthy.' })]);
  const { code, err } = await swarmctl('node update --availability drain --move-volumes w1');
  expect({ code, asked, availability: availability() }).toEqual({ code: 3, asked: ['db'], availability: 'active' });
  expect(err).toMatch(/warning: Two members\.\nThe service pg is not healthy\.[^]*Node w1 was not drained/);
});

it('says that an interrupted drain has not happened', async () => {
  manager.volumePins.listLocalVolumes = async () => ({ volumes: [{ ...VOLUME, ...LISTS, name: 'db' }], warnings: [] });
  const interrupted = AbortSignal.abort();
  const { code, err } = await swarmctl('node update --availability drain --move-volumes w1', { interrupted });
  expect({ code, availability: availability() }).toEqual({ code: 3, availability: 'active' });
  expect(err).toMatch(/Node w1 was not drained.*Run the command again/);
});

it.each(['w1', 'w2'])('resumes a drain with the move in progress, whose volume is pinned to %s', async (hostname) => {
  const listings = [
    [
      { ...VOLUME, ...LISTS, name: 'cache' },
      { ...VOLUME, ...LISTS, name: 'db', state: 'moving', nodeId: anId(hostname) },
    ],
  ];
  const asked = [];
  manager.volumePins.listLocalVolumes = async () => ({ volumes: listings.shift() ?? [], warnings: [] });
  manager.volumeOperations.moveVolume = async ({ name }) => {
    asked.push(name);
    return { operation: { ...OPERATION, volumes: [name] } };
  };
  answerWatches([update({})], [update({ state: 'succeeded' })], [update({ state: 'succeeded' })]);
  const { code, err } = await swarmctl('node update --availability drain --move-volumes w1');
  expect({ code, asked, availability: availability() }).toEqual({ code: 0, asked: ['cache'], availability: 'drain' });
  expect(err).toBe('Moving db to node w2\nMoving cache to node w2\n');
});

it.each(['move db w2', 'wait db'])('exits with 3 from "volume %s" if a service is unhealthy', async (line) => {
  const ended = [update({ state: 'succeeded', unhealthy: 'It is\u001b ill.' })];
  answerWatches(ended, ended);
  expect(await swarmctl(`volume ${line}`)).toEqual({ code: 3, out: 'db\n', err: 'It is\\u001b ill.\n' });
});

it('refuses --move-volumes without a drain', async () => {
  expect(await swarmctl('node update --move-volumes w1')).toMatchObject({ code: 2, out: '' });
});

it('drains and removes a node of a manager that does not know local volumes', async () => {
  manager.operations.removeNode = async () => ({ nodeId: anId('w1') });
  expect(await swarmctl('node update --availability drain w1')).toEqual({ code: 0, out: 'w1\n', err: '' });
  expect(availability()).toBe('drain');
  expect(await swarmctl('node rm w1')).toEqual({ code: 0, out: 'w1\n', err: '' });
});

it('names the unused volumes that a lost node would take with it', async () => {
  const unused = { ...VOLUME, ...LISTS, services: [] };
  const volumes = [
    { ...VOLUME, ...LISTS, name: 'db' },
    { ...unused, name: 'old' },
    { ...unused, name: 'other', nodeId: anId('w2') },
  ];
  manager.volumePins.listLocalVolumes = async () => ({ volumes, warnings: [] });
  const objects = { services: [], networks: [], volumes: [], nodes: [], secrets: [], configs: [] };
  manager.operations.planChanges = async () => ({ ...objects, versionIndex: 1, incomplete: false });
  expect((await swarmctl('plan --lose w1')).err).toMatch(/^warning: The volume "old".* It has no backup.*\n$/);
});
