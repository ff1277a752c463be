import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { generateTar } from './base-image.ts';

const tarOf = (name: string): Buffer => Buffer.concat([...generateTar(name, 2e6)]);

describe('generated files', () => {
  it('are the same in every run', () => {
    expect(tarOf('one').equals(tarOf('one'))).toBe(true);
  });

  it('compress about as well as the files of a real image', () => {
    const tar = tarOf('one');
    const share = gzipSync(tar).length / tar.length;
    expect(share).toBeGreaterThan(0.35);
    expect(share).toBeLessThan(0.45);
  });
});
