import { expect, it } from 'vitest';
import { oldestFirst, orderTag, setOf, toVolumeSnapshots } from './volume-snapshots.ts';

it.each([1, -1])('never mixes the stops of a backup that started over, with dates that change by %i', (step) => {
  const all = ['db', 'wal', 'db', 'wal'].map((volume, at) => ({
    id: `${volume}${at}`,
    volume,
    takenAtMs: 10 + at * step,
    setId: 'a',
  }));
  const setsIn = (kept) =>
    kept.map((one) =>
      setOf(kept, one)
        .map(({ id }) => id)
        .join(),
    );
  expect(setsIn(all)).toEqual(['db0,wal1', 'wal1,db0', 'db2,wal3', 'wal3,db2']);
  expect(setsIn(all.slice(1))).toEqual(['wal1', 'db2,wal3', 'wal3,db2']);
});

const BACKUP = ['good', 'volume=data', 'method=stop'];

/** Writes a snapshot for each date and its tags in turn, and lists them by date as restic does. */
function written(...entries) {
  const snapshots = [];
  for (const [takenAtMs, ...tags] of entries) {
    snapshots.push({ id: `s${snapshots.length}`, takenAtMs, tags: [...tags, 'cluster=a', orderTag(snapshots, 'a')] });
  }
  return snapshots.sort((a, b) => a.takenAtMs - b.takenAtMs);
}

it.each([
  [10, 20, 30],
  [900, 20, 30],
  [900, 800, 30],
  [10, 20, 1],
])('keeps the order of snapshots that are dated %i, %i and %i', (...dates) => {
  expect(oldestFirst(written(...dates.map((date) => [date]))).map(({ takenAtMs }) => takenAtMs)).toEqual(dates);
});

it.each([[[]], [['after=lunch']]])('places a snapshot with the tags %j by its date', (tags) => {
  const snapshots = [{ id: 'other', takenAtMs: 20, tags }, ...written([10], [30])];
  expect(oldestFirst(snapshots).map(({ id }) => id)).toEqual(['s0', 'other', 's1']);
});

it.each([
  ['good', 'after=10'],
  ['proof', 'after=900'],
])("answers another cluster's later snapshot that is tagged %s with %s", (kind, tag) => {
  expect(orderTag([{ takenAtMs: 900, tags: [kind, 'cluster=b'] }, ...written([10])], 'a')).toBe(tag);
});

it('lets a rejection overrule an earlier proof that is dated in the future', () => {
  const snapshots = written([10, ...BACKUP], [900, 'proof', 'proves=s0'], [30, 'rejection', 'rejects=s0']);
  expect(toVolumeSnapshots(snapshots)).toMatchObject([{ verified: false }]);
});
