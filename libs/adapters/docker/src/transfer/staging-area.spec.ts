import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { inChunks } from '@skep/testing/malformed';
import { expect, it, onTestFinished } from 'vitest';
import { digestOf, hexOf } from './image-offer.ts';
import { StagingArea } from './staging-area.ts';

const NOW_MS = Date.UTC(2026, 0, 1);

/** Each layer's content is its name. */
async function areaWith(agesInMinutes: Record<string, number>) {
  const directory = mkdtempSync(`${tmpdir()}/skep-staging-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const area = new StagingArea(directory);
  for (const [name, minutes] of Object.entries(agesInMinutes)) {
    expect(await area.add(digestOf(name), inChunks(name))).toBe(true);
    utimesSync(area.pathOf(digestOf(name)), 0, NOW_MS / 1000 - minutes * 60);
  }
  const nameOf = (file: string) => Object.keys(agesInMinutes).find((name) => hexOf(digestOf(name)) === file) ?? file;
  return { area, directory, kept: () => readdirSync(directory).map(nameOf).sort() };
}

it('keeps nothing of a layer that has another digest', async () => {
  const { area, kept } = await areaWith({});
  expect([await area.add(digestOf('a'), inChunks('b')), kept()]).toEqual([false, []]);
});

it('removes idle layers after an hour, and the parts that a killed worker has left', async () => {
  const { area, directory, kept } = await areaWith({ young: 59, old: 60, held: 600, future: -600 });
  writeFileSync(`${directory}/x.part`, '');
  utimesSync(`${directory}/x.part`, 0, NOW_MS / 1000);
  using _held = area.hold([digestOf('held')]);
  await area.sweep(NOW_MS);
  expect(kept()).toEqual(['held', 'young']);
});

it('keeps the newest idle layers that fit', async () => {
  const { area, kept } = await areaWith({ aaaa: 3, bbbb: 1, cccc: 2 });
  await area.sweep(NOW_MS, 11);
  expect(kept()).toEqual(['bbbb', 'cccc']);
});

it('discards a layer only when no other transfer holds it', async () => {
  const { area, kept } = await areaWith({ own: 0, shared: 0 });
  using _held = area.hold([digestOf('shared')]);
  await area.discard([digestOf('own'), digestOf('shared')]);
  expect(kept()).toEqual(['shared']);
});
