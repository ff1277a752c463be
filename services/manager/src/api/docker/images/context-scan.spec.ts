import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { Header } from 'tar';
import { expect, it } from 'vitest';
import { scanContext } from './context-scan.ts';

function archiveOf(files: Record<string, string | Buffer>) {
  const blocks = Object.entries(files).flatMap(([path, content]) => {
    const [header, size] = [Buffer.alloc(512), content.length];
    new Header({ path, size, type: 'File', mode: 0o644 }).encode(header);
    return [header, Buffer.from(content), Buffer.alloc(-size & 511)];
  });
  return Buffer.concat([...blocks, Buffer.alloc(1024)]);
}

const large = randomBytes(1e6);
const first = archiveOf({ './Dockerfile': 'FROM a', large });
const last = archiveOf({ 'sub/Dockerfile': 'FROM other', large, Dockerfile: 'FROM a' });

it.each([
  { what: 'the first file', context: first, found: ['FROM a'] },
  { what: 'the last file', context: last, found: ['FROM a'] },
  { what: 'a compressed archive', context: gzipSync(last), found: ['FROM a'] },
  { what: 'a truncated archive', context: last.subarray(0, 500_000), found: [] },
  { what: 'truncated gzip', context: gzipSync(last).subarray(0, 500_000), found: [] },
  { what: 'another format', context: Buffer.concat([Buffer.from('BZh'), large]), found: [] },
])('passes on $what unchanged, and its end only after the Dockerfile was handled', async ({ context, found }) => {
  const chunks = Array.from({ length: Math.ceil(context.length / 30_000) }, (_, index) =>
    context.subarray(index * 30_000, (index + 1) * 30_000),
  );
  const passed: Buffer[] = [];
  const dockerfiles: string[] = [];
  const scan = scanContext(Readable.from(chunks), 'Dockerfile', async (text) => {
    dockerfiles.push(text);
    expect(context.length - Buffer.concat(passed).length).toBeGreaterThan(10_240);
    expect(passed.length).toBeGreaterThan(chunks.length / 2);
  });
  for await (const chunk of scan) passed.push(chunk);
  expect(dockerfiles).toEqual(found);
  expect(Buffer.concat(passed).equals(context)).toBe(true);
});
