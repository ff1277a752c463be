import { expect, it } from 'vitest';
import { revisionDigestOf } from '../../../state/revision-content.ts';
import { damageWarnings, findReleaseBackup, lacksRevision } from './restored-revision.ts';

/** Each word is a revision: its cause, its state, and the backup that it took. "restore" is a rollback with data. */
function aView(history) {
  const revisions = history.split(' ').map((word, at) => {
    const [cause, state, backupId] = word.split(':');
    const restored = cause === 'restore' && { cause: 'rollback', restoredData: {} };
    return { stack: 'shop', number: at + 1, content: `specs ${at}`, cause, state, backupId, ...restored };
  });
  return { list: () => revisions };
}

const backupFor = (history, toNumber) => findReleaseBackup(aView(history), 'shop', toNumber);
const RETRIED = 'deploy:succeeded deploy:failed:a rollback:succeeded deploy:failed:b rollback:succeeded';

it.each([
  ['the newest release', 'deploy:succeeded deploy:succeeded:a deploy:succeeded:b', undefined, 'b'],
  ['one that was rolled back without its data', 'deploy:succeeded deploy:failed:a rollback:succeeded', undefined, 'a'],
  ['the first of several failures', 'deploy:succeeded deploy:failed:a deploy:failed:b', undefined, 'a'],
  [
    'a later release, after a restore',
    'deploy:succeeded deploy:failed:a restore:succeeded deploy:failed:b',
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

it('lets the user choose if an earlier release was rolled back without its data', () => {
  expect(() => backupFor(RETRIED)).toThrow(
    /before revision 2, run .*--to 1 shop.* before revision 4, run .*--to 3 shop/,
  );
  expect([backupFor(RETRIED, 1), backupFor(RETRIED, 3)]).toEqual(['a', 'b']);
});

it('warns of a backup that was taken after such a release', () => {
  const view = aView(RETRIED);
  const backupOf = (revision) => {
    const revisionDigest = revisionDigestOf(view.list()[revision - 1]);
    return { stack: 'shop', parts: [{ partOf: { revision, revisionDigest } }] };
  };
  expect(damageWarnings(view, backupOf(1))).toEqual([]);
  expect(damageWarnings(view, backupOf(3))).toEqual([expect.stringMatching(/revision 2 did.*Backup a is from before/)]);
});

it('names the commit of a revision that is gone, and the way without it', () => {
  const { message } = lacksRevision({ id: 'b1', stack: 'shop', revision: 4, commit: '3f2a9c4 Add dates' });
  expect(message).toMatch(/revision 4 \(commit 3f2a9c4 Add dates\).*restore --data-only --backup b1 shop/);
});
