import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { FileReader } from './file-reader.ts';

it("reads a layer's regular files, and nothing that a link, a pipe or a name leads to", async () => {
  const outside = mkdtempSync(`${tmpdir()}/skep-tree-`);
  onTestFinished(() => rmSync(outside, { recursive: true }));
  mkdirSync(`${outside}/layer/deep`, { recursive: true });
  writeFileSync(`${outside}/secret`, 'outside');
  writeFileSync(`${outside}/layer/deep/file`, 'inside');
  symlinkSync(`${outside}/secret`, `${outside}/layer/link`);
  symlinkSync(outside, `${outside}/layer/deep/up`);
  execFileSync('mkfifo', [`${outside}/layer/pipe`]);
  const reader = FileReader.acquire();
  onTestFinished(() => reader.release());
  const read = async (name: string, length: number) =>
    String(await reader.fill(`${outside}/layer`, Buffer.alloc(8, '-'), [{ name, position: 2, offset: 1, length }]));

  for (const name of ['link', 'deep/up/secret', 'deep/up/layer/deep/file', 'pipe', '../secret']) {
    await expect(read(name, 1), name).rejects.toThrow(/missing or incomplete|ENOENT/);
  }
  await expect(read('deep/file', 5)).rejects.toThrow('missing or incomplete');
  expect(await read('./deep/file', 4)).toBe('-side---');
});
