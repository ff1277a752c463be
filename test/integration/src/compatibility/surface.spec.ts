import { readFileSync } from 'node:fs';
import { beforeAll, expect, it } from 'vitest';
import { RECORDED, ROOT } from './released-commit.ts';
import { readSurface } from './surface.ts';

const KINDS = 'rpc field enum command alias argument flag variable yaml metric label'.split(' ');
const released = readFileSync(`${RECORDED}/surface.txt`, 'utf8').trimEnd().split('\n');

let offered = new Set<string>();
beforeAll(async () => {
  offered = new Set(await readSurface(ROOT));
});

it('has recorded every kind of item from the release', () => {
  expect(new Set(released.map((line) => line.split(' ')[0]))).toEqual(new Set(KINDS));
});

it.each(KINDS)('still offers every %s of the release', (kind) => {
  expect(released.filter((line) => line.startsWith(`${kind} `) && !offered.has(line))).toEqual([]);
});
