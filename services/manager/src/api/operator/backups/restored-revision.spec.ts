import { expect, it } from 'vitest';
import { findReleaseBackup, lacksRevision } from './restored-revision.ts';

/** Each word is a revision: its cause, its state, and the backup that it took. */
function backupFor(history, toNumber) {
  const revisions = history.split(' ').map((word, at) => {
    const [cause, state, backupId] = word.split(':');
    return { stack: 'shop', number: at + 1, cause, state, backupId };
  });
  return findReleaseBackup({ list: () => revisions }, 'shop', toNumber);
}

it.each([
  ['the newest release', 'deploy:succeeded deploy:succeeded:a deploy:succeeded:b', undefined, 'b'],
  ['one that was rolled back without its data', 'deploy:succeeded deploy:failed:a rollback:succeeded', undefined, 'a'],
  ['the first of several failures', 'deploy:succeeded deploy:failed:a deploy:failed:b', undefined, 'a'],
  [
    'a later release, after a rollback',
    'deploy:succeeded deploy:failed:a rollback:succeeded deploy:failed:b',
    undefined,
    'b',
  ],
  [
    'the release after a named revision',
    'deploy:succeeded found:superseded deploy:succeeded:a deploy:succeeded:b',
    1,
    'a',
  ],
])('takes the backup before %s', (_, history, toNumber, id) => {
  expect(backupFor(history, toNumber)).toBe(id);
});

it.each([
  [
    'deploy:succeeded deploy:succeeded:a deploy:succeeded',
    undefined,
    'Revision 3 of stack "shop" was deployed without',
  ],
  ['deploy:succeeded deploy:failed deploy:failed:b', undefined, 'Revision 2 of stack "shop" was deployed without'],
  ['deploy:succeeded deploy:succeeded rollback:succeeded deploy:failed:a', 2, 'took a backup of revision 2'],
])('takes no older or newer one in its place: %s', (history, toNumber, text) => {
  expect(() => backupFor(history, toNumber)).toThrow(text);
});

it('names the commit of a revision that is gone, and the way without it', () => {
  const { message } = lacksRevision({ id: 'b1', stack: 'shop', revision: 4, commit: '3f2a9c4 Add dates' });
  expect(message).toMatch(/revision 4 \(commit 3f2a9c4 Add dates\).*restore --data-only --backup b1 shop/);
});
