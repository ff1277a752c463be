import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readEnvFiles } from './creation.ts';
import { readBytes } from './source-files.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'skep-source-'));
afterAll(() => rmSync(directory, { recursive: true }));

function fileWith(bytes: Uint8Array): string {
  const file = path.join(directory, 'file');
  writeFileSync(file, bytes);
  return file;
}

describe('a file that a flag names', () => {
  it('is read whole', () => {
    const bytes = Buffer.alloc(200_000, 'abcdefg');
    expect(bytes.equals(readBytes(fileWith(bytes)))).toBe(true);
  });

  it('is refused if it is endless', async () => {
    await expect(readEnvFiles(['/dev/zero'])).rejects.toThrow('exceeds the limit of 4 MiB');
  });

  it('may be UTF-16, and stays literal', async () => {
    const file = fileWith(Buffer.from('\ufeffA="é"\r\n# comment\r\nB=$A\r\n', 'utf16le'));
    expect(await readEnvFiles([file])).toEqual(['A="é"', 'B=$A']);
  });

  it('is refused in another encoding', async () => {
    const file = fileWith(Buffer.from('A=1\nB=é\n', 'latin1'));
    await expect(readEnvFiles([file])).rejects.toThrow('line 2: the file is not valid UTF-8');
  });
});
