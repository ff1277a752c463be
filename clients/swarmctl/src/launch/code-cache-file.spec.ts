import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { CodeCacheFile } from './code-cache-file.ts';

const cache = { commands: ['service ls'], code: Buffer.from('two\nlines') };
let directory = '';
const fileOf = (source: string, bundle = '/a/bundle.js') => new CodeCacheFile(directory, bundle, Buffer.from(source));

beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/skep-cache-`);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

it('keeps a cache for each installation', () => {
  fileOf('one').write(cache);
  expect(fileOf('one', '/b/bundle.js').read()).toBeUndefined();
  fileOf('two', '/b/bundle.js').write({ ...cache, commands: [] });
  expect(fileOf('one').read()).toEqual(cache);
});

it('ignores and then replaces the cache of an older bundle of the same length', () => {
  fileOf('one').write(cache);
  expect(fileOf('two').read()).toBeUndefined();
  fileOf('two').write(cache);
  expect(fileOf('two').read()).toEqual(cache);
  expect(readdirSync(directory)).toHaveLength(1);
});

it('ignores a file that is cut short or changed at any byte', () => {
  fileOf('one').write(cache);
  const file = `${directory}/${readdirSync(directory)[0]}`;
  const bytes = readFileSync(file);
  for (const [at, byte] of bytes.entries()) {
    for (const damaged of [bytes.subarray(0, at), bytes.with(at, byte ^ 1)]) {
      writeFileSync(file, damaged);
      expect(fileOf('one').read()).toBeUndefined();
    }
  }
});

it('goes on when it cannot write', () => {
  rmSync(directory, { recursive: true });
  fileOf('one').write(cache);
  expect(fileOf('one').read()).toBeUndefined();
});
