// @module-tag linux
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { withFileLock } from './file-lock.ts';

describe('a file lock', () => {
  let directory = '';
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skep-lock-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it('lets one holder in at a time', async () => {
    let inside = 0;
    let insideMax = 0;
    const work = async (): Promise<void> => {
      inside += 1;
      insideMax = Math.max(insideMax, inside);
      await new Promise((resolve) => setImmediate(resolve));
      inside -= 1;
    };
    await Promise.all(Array.from({ length: 5 }, () => withFileLock(`${directory}/lock`, work)));
    expect(insideMax).toBe(1);
  });

  it('is released when the work fails', async () => {
    const failing = withFileLock(`${directory}/lock`, () => Promise.reject(new Error('broken')));
    await expect(failing).rejects.toThrow('broken');
    expect(await withFileLock(`${directory}/lock`, () => Promise.resolve('again'))).toBe('again');
  });
});
