import { expect, it } from 'vitest';
import { BACKUP_STATE, MOVE_STATE, RESTORE_STATE, VERIFICATION_STATE } from './operation-state.ts';

it.each([
  [
    'move',
    MOVE_STATE,
    { labels: '[{"a":"b"}]', mark: '17', returns: 'true', created: '', setAside: 'a b', before: '', members: '[]' },
    {
      labels: [{ a: 'b' }],
      mark: 17,
      isReturn: true,
      created: [],
      setAside: ['a', 'b'],
      before: undefined,
      members: [],
      isJudged: false,
      returnId: '',
    },
  ],
  [
    'backup',
    BACKUP_STATE,
    {
      method: 'pause',
      allowEmpty: 'true',
      paused: 'c1',
      snapshot: 'ab',
      size: '5',
      untagged: 'false',
      expires: 'true',
    },
    {
      method: 'pause',
      allowsEmpty: true,
      isScheduled: false,
      pausedIds: ['c1'],
      snapshotId: 'ab',
      sizeBytes: 5,
      isUntagged: false,
      appliesRetention: true,
    },
  ],
  [
    'restore',
    RESTORE_STATE,
    { volume: 'b', copies: 'a.old b', staged: '[{"labels":{}}]', service: 's', judged: 'true' },
    { volume: 'b', copies: ['a.old', 'b'], staged: [{ labels: {} }], serviceId: 's', isJudged: true },
  ],
  [
    'verification',
    VERIFICATION_STATE,
    { snapshots: ' ab', rejected: 'true' },
    { snapshotIds: ['', 'ab'], isRejected: true },
  ],
])('the state of a %s has the stored form of 0.3.0', (_, codec, parameters, state) => {
  expect(codec.read({ parameters, volumes: ['a', 'b'] })).toMatchObject(state);
  expect(codec.write(state)).toStrictEqual(parameters);
});

it('takes the only volume of an operation of 0.2.0 for the named one', () => {
  expect(BACKUP_STATE.read({ parameters: {}, volumes: ['a'] })).toMatchObject({ volume: 'a', method: 'stop' });
});
