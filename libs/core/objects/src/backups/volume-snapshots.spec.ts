import { expect, it } from 'vitest';
import { setOf } from './volume-snapshots.ts';

it('never mixes the stops of a backup that started over', () => {
  const all = ['db', 'wal', 'db', 'wal'].map((volume, at) => ({
    id: `${volume}${at}`,
    volume,
    takenAtMs: at,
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
