import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { directoryTree, readWhole } from './file-tree.ts';

it("reads a layer's regular files, and nothing that a link, a pipe or a name leads to", async () => {
  const outside = mkdtempSync(`${tmpdir()}/skep-tree-`);
  onTestFinished(() => rmSync(outside, { recursive: true }));
  mkdirSync(`${outside}/layer/deep`, { recursive: true });
  writeFileSync(`${outside}/secret`, 'outside');
  writeFileSync(`${outside}/layer/deep/file`, 'inside');
  symlinkSync(`${outside}/secret`, `${outside}/layer/link`);
  symlinkSync(outside, `${outside}/layer/deep/up`);
  execFileSync('mkfifo', [`${outside}/layer/pipe`]);
  const tree = directoryTree(`${outside}/layer`);

  expect(String(await readWhole(tree, './deep/file'))).toBe('inside');
  for (const name of ['link', 'deep/up/secret', 'deep/up/layer/deep/file', 'pipe', '../secret']) {
    await expect(tree.readInto(name, Buffer.alloc(1), 0), name).rejects.toThrow(/missing or incomplete|ENOENT/);
  }
  await expect(tree.readInto('deep/file', Buffer.alloc(7), 0)).rejects.toThrow('missing or incomplete');
});
