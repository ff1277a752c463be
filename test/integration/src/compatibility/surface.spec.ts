import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { recordingsOf, RELEASES, ROOT } from '@skep/testing/releases';
import { readSurface } from './surface.ts';

const KINDS = 'rpc field enum command alias argument flag variable yaml metric label'.split(' ');

let offered = new Set<string>();
beforeAll(async () => {
  offered = new Set(await readSurface(ROOT));
});

describe.each(RELEASES)('compared with release $name, this build', (release) => {
  const released = readFileSync(`${recordingsOf(release)}/surface.txt`, 'utf8')
    .trimEnd()
    .split('\n');

  it('has recorded every kind of item from the release', () => {
    expect(new Set(released.map((line) => line.split(' ')[0]))).toEqual(new Set(KINDS));
  });

  it.each(KINDS)('still offers every %s of the release', (kind) => {
    expect(released.filter((line) => line.startsWith(`${kind} `) && !offered.has(line))).toEqual([]);
  });
});
