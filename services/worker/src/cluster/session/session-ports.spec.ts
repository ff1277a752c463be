import type { NetworkState } from '@skep/contracts';
import { DEFAULT_NODE_DOWN_GRACE_MS } from '@skep/objects';
import type { Random } from '@skep/ports';
import { anId, aTask } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { AssignmentTracker } from './assignment-tracker.ts';
import { BackOff } from '../../base/back-off.ts';
import { ManagerList } from './manager-list.ts';
import { NetworkVersions } from './network-versions.ts';

describe('the state of the assignments', () => {
  const change = (appliesTo: number, resultsIn: number) => {
    return { appliesTo, resultsIn, updated: [], removedTaskIds: [] };
  };

  it('follows a chain of changes from the full set on', () => {
    const tracker = new AssignmentTracker();
    tracker.takeSet({ tasks: [], resultsIn: 7 });
    expect([tracker.takeChange(change(7, 8)), tracker.takeChange(change(8, 9))]).toEqual([true, true]);
  });

  it('refuses a change that came twice, skips one or comes before the set', () => {
    const tracker = new AssignmentTracker();
    expect(tracker.takeChange(change(0, 1))).toBe(false);
    tracker.takeSet({ tasks: [], resultsIn: 1 });
    expect(tracker.takeChange(change(1, 2))).toBe(true);
    expect(tracker.takeChange(change(1, 2))).toBe(false);
    expect(tracker.takeChange(change(3, 4))).toBe(false);
  });

  it('goes on in the next session from what is held, as of the newest index that was confirmed', () => {
    const tracker = new AssignmentTracker();
    expect(tracker.beginSession()).toBe(undefined);
    const tasks = ['t1', 't2'].map((id) => aTask({ id: anId(id), meta: { versionIndex: 5 } }));
    tracker.takeSet({ tasks, resultsIn: 1, asOfIndex: 9 });
    tracker.takeChange({ appliesTo: 1, resultsIn: 2, updated: [], removedTaskIds: [anId('t2')], asOfIndex: 12 });
    tracker.confirm(20);
    tracker.confirm(undefined);
    expect(tracker.beginSession()).toEqual({ asOfIndex: 20, tasks: [{ taskId: anId('t1'), versionIndex: 5 }] });
    expect(tracker.takeChange(change(0, 1))).toBe(true);
  });

  it('begins with a full set after a change that did not follow, and after a manager that names no index', () => {
    const tracker = new AssignmentTracker();
    tracker.takeSet({ tasks: [], resultsIn: 1, asOfIndex: 9 });
    tracker.takeChange(change(7, 8));
    expect(tracker.beginSession()).toBe(undefined);
    tracker.takeSet({ tasks: [], resultsIn: 1 });
    tracker.confirm(10);
    expect(tracker.beginSession()).toBe(undefined);
  });
});

describe('network versions', () => {
  const state = (version: number): NetworkState => {
    return { version, vxlanPort: 7789, meshIndex: 1, peers: [], networks: [], ports: [] };
  };

  it("answers with the session's own number", () => {
    const versions = new NetworkVersions(100);
    expect([versions.take(state(1)).version, versions.take(state(2)).version]).toEqual([101, 102]);
    expect([versions.acknowledged(101), versions.acknowledged(102)]).toEqual([1, 2]);
  });

  it('answers once for states that the kernel skipped', () => {
    const versions = new NetworkVersions(100);
    versions.take(state(1));
    versions.take(state(2));
    expect([versions.acknowledged(102), versions.acknowledged(102)]).toEqual([2, undefined]);
  });

  it('does not take what an earlier session sent for an answer to this one', () => {
    const versions = new NetworkVersions(100);
    const old = versions.take(state(57));
    versions.beginSession();
    const fresh = versions.take(state(1));
    expect(versions.acknowledged(old.version)).toBe(undefined);
    expect(versions.acknowledged(fresh.version)).toBe(1);
  });
});

describe('which manager to ask', () => {
  it('is each in turn, but first the one named as leader', () => {
    const managers = new ManagerList(['a:1', 'b:1', 'a:1']);
    expect([managers.next(), managers.next(), managers.next()]).toEqual(['a:1', 'b:1', 'a:1']);
    managers.suggest('c:1');
    expect([managers.next(), managers.next()]).toEqual(['c:1', 'b:1']);
  });

  it('keeps the old list when the new one is empty', () => {
    const managers = new ManagerList(['a:1']);
    expect([managers.replace([]), managers.replace(['a:1']), managers.replace(['b:1'])]).toEqual([false, false, true]);
    expect(managers.all).toEqual(['b:1']);
  });
});

describe('waiting before another attempt', () => {
  const highest: Random = { bytes: () => new Uint8Array(), nextInt: (_low, high) => high - 1, objectId: () => '' };

  it('grows up to two seconds and starts again after a success', () => {
    const backOff = new BackOff(highest);
    expect([1, 2, 3, 4, 5, 6].map(() => backOff.nextMs())).toEqual([100, 300, 700, 1500, 2000, 2000]);
    backOff.reset();
    expect(backOff.nextMs()).toBe(100);
  });

  it('lets a node ask three managers in turn before a new leader gives it up, however long the outage was', () => {
    const backOff = new BackOff(highest);
    for (let failure = 0; failure < 20; failure += 1) backOff.nextMs();
    const wholeRoundMs = backOff.nextMs() + backOff.nextMs() + backOff.nextMs();
    expect(wholeRoundMs).toBeLessThan(2 * DEFAULT_NODE_DOWN_GRACE_MS);
  });

  it('stays short where that is asked for', () => {
    const backOff = new BackOff(highest);
    expect([1, 2, 3, 4, 5].map(() => backOff.nextMs(500))).toEqual([100, 300, 500, 500, 500]);
  });
});
