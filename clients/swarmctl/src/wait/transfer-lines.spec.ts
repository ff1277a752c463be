import { expect, it } from 'vitest';
import { TransferLines } from './transfer-lines.ts';

const at = (doneBytes, presentBytes = 0) => [
  { nodeId: 'id', nodeName: 'n2', image: 'app@sha256:1', transfer: { doneBytes, totalBytes: 1000, presentBytes } },
];

it('prints a transfer in a pipe at most once for each tenth', () => {
  const lines = new TransferLines(false);
  expect([0, 99, 500, 500, 1000, 1000].flatMap((doneBytes) => lines.take(at(doneBytes), 0).notes)).toEqual([
    'node n2: copying image app: 0 B of about 1000 B',
    'node n2: copying image app: 500 B of about 1000 B',
    'node n2: copied 1000 B of image app',
  ]);
});

it('adds the rate and the time left', () => {
  const lines = new TransferLines(true);
  lines.take(at(100), 0);
  expect(lines.take(at(300), 2_000).moving).toEqual([
    'node n2: copying image app: 300 B of about 1000 B, 100 B/s, 7s left',
  ]);
});

it('leaves only the end of a transfer on a terminal', () => {
  const lines = new TransferLines(true);
  expect([5, 1000, 1000].map((doneBytes) => lines.take(at(doneBytes, 2048), 0))).toEqual([
    { notes: [], moving: ['node n2: copying image app: 5 B of about 1000 B, 2 KiB were there already'] },
    { notes: ['node n2: copied 1000 B of image app, 2 KiB were there already'], moving: [] },
    { notes: [], moving: [] },
  ]);
});

it('prints the end again if a layer had to be sent once more', () => {
  const lines = new TransferLines(false);
  lines.take(at(1000, 2048), 0);
  const [first] = at(0);
  const again = { ...first, transfer: { doneBytes: 3072, totalBytes: 3072, presentBytes: 0 } };
  expect(lines.take([again], 0).notes).toEqual(['node n2: copied 3 KiB of image app']);
});
