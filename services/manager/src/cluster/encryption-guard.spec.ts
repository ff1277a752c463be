import { setImmediate as turn } from 'node:timers/promises';
import { aCluster, aNode, anId } from '@skep/objects/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { aCall, controlFixture } from '../../testing/control-fixture.ts';
import { silentLogger } from '../../testing/silent-logger.ts';
import { encryptionProblems } from '../monitoring/problems/encryption-problems.ts';
import { EncryptionGuard } from './encryption-guard.ts';
import { computeStageChange } from './encryption-stage.ts';

const BROKEN = { code: 'path-broken', message: 'Nothing arrives.', remedy: 'Open it.' };
const BLOCKED = { code: 'tunnel-blocked', message: 'No test packets.', remedy: 'Let them pass.' };
const SILENT = { code: 'node-silent', message: 'No report.', remedy: 'Start it.' };

/** A cluster of two nodes that have been told to send through the tunnels. */
function sending({ state = 'ready' } = {}) {
  const fixture = controlFixture();
  const description = { encryptionProgress: { stage: 2, unreachedNodeIds: [], problem: '' } };
  fixture.store.seed(
    { action: 'update', kind: 'cluster', object: aCluster({ encryption: { enabled: true, stage: 2 } }) },
    { action: 'update', kind: 'node', object: aNode({ id: anId('self'), description }) },
    { action: 'create', kind: 'node', object: aNode({ id: anId('other'), description, status: { state } }) },
  );
  return fixture;
}

/** Runs a new leader, without any client, for 30 s. */
async function lead({ store, clock }, probe) {
  const control = { diagnoseNetwork: async () => ({ findings: await probe() }) };
  const failures = { noteSuccess() {}, noteFailure: () => 1_000 };
  const term = new AbortController();
  onTestFinished(() => term.abort());
  void new EncryptionGuard({ store, clock, logger: silentLogger(), failures, control }).run(term.signal);
  for (let second = 0; second < 30; second += 1) clock.pass(await turn(1_000));
  return store.view.cluster();
}

function confirmTunnels(store, id) {
  const description = { encryptionProgress: { stage: 1, unreachedNodeIds: [], problem: '' } };
  store.seed({ action: 'update', kind: 'node', object: aNode({ id, description }) });
}

function turnOff({ store, handlers }) {
  const { meta, spec } = store.view.cluster();
  return handlers.updateCluster({ versionIndex: meta.versionIndex, spec, encrypt: false }, aCall());
}

describe('moving traffic into the tunnels', () => {
  function withTunnels(options, confirmed = ['self', 'other']) {
    const fixture = sending(options);
    const { store } = fixture;
    const object = { ...store.view.cluster(), encryption: { enabled: true, stage: 1 } };
    store.seed({ action: 'update', kind: 'cluster', object });
    for (const name of confirmed) confirmTunnels(store, anId(name));
    return fixture;
  }

  it('needs more than handshakes', () => {
    expect(computeStageChange(withTunnels().store.view)).toEqual([]);
  });

  it('is given up before any node sends through a blocked tunnel', async () => {
    const { encryption, encryptionFailure } = await lead(withTunnels(), () => [BLOCKED]);
    expect(encryption).toEqual({ enabled: false, stage: 1 });
    expect(encryptionFailure).toMatch(/none was sent.* No test packets. Let them pass./);
  });

  it('waits for the last handshake, and does not need a path in clear text', async () => {
    const fixture = withTunnels({}, ['self']);
    const { store } = fixture;
    const stages = [];
    const stageNow = () => store.view.cluster().encryption.stage;
    const probe = () => (stages.push(stageNow()), [BROKEN]);
    expect((await lead(fixture, probe)).encryption).toEqual({ enabled: true, stage: 1 });
    expect(stages).toEqual([]);
    confirmTunnels(store, anId('other'));
    await expect.poll(stageNow).toBe(2);
    expect(stages).toEqual([1]);
  });
});

describe('moving traffic out of the tunnels', () => {
  const CLOSED = { code: 'clear-path-blocked', message: 'No test packets.', remedy: 'Open 7789/udp.' };
  const turningOff = async (options) => {
    const fixture = sending(options);
    await turnOff(fixture);
    return fixture;
  };

  it('needs more than confirmations', async () => {
    expect(computeStageChange((await turningOff()).store.view)).toEqual([]);
  });

  it('is given up if clear text would not arrive, which is a problem until the next request', async () => {
    const fixture = await turningOff();
    expect((await lead(fixture, () => [CLOSED])).encryption).toMatchObject({ enabled: true, stage: 3 });
    expect(encryptionProblems(fixture.store.view, 0)).toMatchObject([
      { title: 'Encryption could not be turned off', reason: expect.stringContaining('Open 7789/udp.') },
    ]);
    await turnOff(fixture);
    expect(encryptionProblems(fixture.store.view, 0)).toEqual([]);
  });

  it.each([
    ['a broken tunnel', 'ready', [BROKEN]],
    ['a node that answers no probe', 'ready', [SILENT]],
    ['a down node', 'down', []],
  ])('goes on despite %s', async (_, state, findings) => {
    expect((await lead(await turningOff({ state }), () => findings)).encryption).toEqual({ enabled: false, stage: 1 });
  });
});

describe('refusing clear text', () => {
  it('needs more than confirmations', () => {
    expect(computeStageChange(sending().store.view)).toEqual([]);
  });

  it('follows a good probe, also after a missed one', async () => {
    const rounds = [[BROKEN], [SILENT], []];
    expect((await lead(sending(), () => rounds.shift())).encryption).toEqual({ enabled: true, stage: 3, probed: true });
  });

  it.each([
    ['a broken path', 'ready', [BROKEN], 'Nothing arrives. Open it.'],
    ['a node that answers no probe', 'ready', [SILENT], 'No report.'],
    ['a node that has gone down', 'down', [], 'is down'],
  ])('is given up for %s, which is a problem until the next request', async (_, state, findings, text) => {
    const fixture = sending({ state });
    expect((await lead(fixture, () => findings)).encryption).toEqual({ enabled: false, stage: 2 });
    expect(encryptionProblems(fixture.store.view, 0)).toMatchObject([{ reason: expect.stringContaining(text) }]);
    await turnOff(fixture);
    expect(encryptionProblems(fixture.store.view, 0)).toEqual([]);
  });

  it.each([
    ['it returns', ({ store }) => confirmTunnels(store, anId('other'))],
    ['the user turns encryption off', turnOff],
  ])('keeps the tunnels to a down node after giving up, until %s', async (_, end) => {
    const fixture = sending({ state: 'down' });
    const { store } = fixture;
    const step = () => {
      for (const { actions } of computeStageChange(store.view)) store.seed(...actions);
      return store.view.cluster().encryption?.stage;
    };
    await lead(fixture, () => []);
    step();
    confirmTunnels(store, anId('self'));
    expect(step()).toBe(1);
    await end(fixture);
    expect(step()).toBeUndefined();
  });

  it('yields to a user who turns encryption off during the probe', async () => {
    const fixture = sending();
    expect((await lead(fixture, () => turnOff(fixture).then(() => []))).encryption.enabled).toBe(false);
  });
});
