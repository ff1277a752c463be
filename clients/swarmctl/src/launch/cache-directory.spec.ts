import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { privateCacheDirectory } from './cache-directory.ts';

const uid = process.geteuid?.();
let home = '';

beforeEach(() => {
  home = realpathSync(mkdtempSync(`${tmpdir()}/skep-home-`));
});
afterEach(() => rmSync(home, { recursive: true }));

describe.skipIf(uid === undefined)('the cache directory', () => {
  it('is created below HOME, for the user alone', () => {
    expect(privateCacheDirectory({ HOME: home }, uid)).toBe(`${home}/.cache/skep`);
    expect(statSync(`${home}/.cache/skep`).mode & 0o777).toBe(0o700);
  });

  it('follows XDG_CACHE_HOME if that is absolute', () => {
    expect(privateCacheDirectory({ HOME: home, XDG_CACHE_HOME: `${home}/other` }, uid)).toBe(`${home}/other/skep`);
    expect(privateCacheDirectory({ HOME: home, XDG_CACHE_HOME: 'other' }, uid)).toBe(`${home}/.cache/skep`);
  });

  it('is not created without a home, without user IDs, or when it is turned off', () => {
    expect(privateCacheDirectory({}, uid)).toBeUndefined();
    expect(privateCacheDirectory({ HOME: `${home}/missing` }, uid)).toBeUndefined();
    expect(privateCacheDirectory({ HOME: home }, undefined)).toBeUndefined();
    expect(privateCacheDirectory({ HOME: home, NODE_DISABLE_COMPILE_CACHE: '1' }, uid)).toBeUndefined();
    expect(readdirSync(home)).toEqual([]);
  });

  it("is not created in another user's home", () => {
    if (uid === 0) chownSync(home, 1_000, 1_000);
    expect(privateCacheDirectory({ HOME: home }, 0)).toBeUndefined();
    expect(readdirSync(home)).toEqual([]);
  });

  it.each([
    ['.', 0o777],
    ['.cache', 0o770],
    ['.cache/skep', 0o707],
    ['.cache/skep', 0o1777],
  ])('is not used if others can write to %s (mode %i)', (directory, mode) => {
    mkdirSync(`${home}/.cache/skep`, { recursive: true, mode: 0o700 });
    chmodSync(`${home}/${directory}`, mode);
    expect(privateCacheDirectory({ HOME: home }, uid)).toBeUndefined();
  });

  it('is judged by where a link leads', () => {
    mkdirSync(`${home}/shared/cache`, { recursive: true, mode: 0o700 });
    symlinkSync(`${home}/shared/cache`, `${home}/.cache`);
    expect(privateCacheDirectory({ HOME: home }, uid)).toBe(`${home}/shared/cache/skep`);
    chmodSync(`${home}/shared`, 0o777);
    expect(privateCacheDirectory({ HOME: home }, uid)).toBeUndefined();
  });
});
