import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { Header, type HeaderData } from 'tar';
import { expect, it } from 'vitest';
import { checkArchive } from './archive-check.ts';

function entry(data: HeaderData, content = '') {
  const header = Buffer.alloc(512);
  new Header({ type: 'File', mode: 0o644, size: content.length, ...data }).encode(header);
  return Buffer.concat([header, Buffer.from(content), Buffer.alloc(-content.length & 511)]);
}

const archiveOf = (...entries: Buffer[]) => Buffer.concat([...entries, Buffer.alloc(1024)]);

async function check(archive: Buffer) {
  const names: string[] = [];
  const output = await buffer(checkArchive(Readable.from([archive]), (found) => names.push(...found)));
  return { names, text: output.toString() };
}

it.each([(bytes: Buffer) => bytes, gzipSync])('reports every name that it passes on', async (encode) => {
  const { names, text } = await check(
    encode(
      archiveOf(
        entry({ path: 'x/../manifest.json' }, '[{"RepoTags":["hidden:1"],"RepoTags":["a:1"],"repotags":["b:1"]}]'),
        entry({ path: 'repositories' }, '{"c":{"1":"id"}}'),
        entry({ path: 'blobs/sha256/0' }, 'layer'),
      ),
    ),
  );
  expect(names).toEqual(expect.arrayContaining(['a:1', 'b:1', 'c:1']));
  expect(text).toContain('layer');
  expect(text).not.toContain('hidden');
});

it.each([
  ['a link as its manifest', archiveOf(entry({ path: 'manifest.json', type: 'SymbolicLink', linkpath: 'other' }))],
  ['a path through a link', archiveOf(entry({ path: `${'a'.repeat(64)}/layer.tar/manifest.json` }, '[]'))],
  ['a manifest that is not JSON', archiveOf(entry({ path: 'manifest.json' }, '[] []'))],
  ['no tar format', Buffer.alloc(2048, 'BZh')],
])('refuses an archive with %s', async (_, archive) => {
  await expect(check(archive)).rejects.toThrow('Invalid image archive');
});
