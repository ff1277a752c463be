import { execFileSync } from 'node:child_process';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DumpEndCheck } from './dump-end-check.ts';

const comment = (text) => `--\n-- ${text}\n--\n\n`;
const ROWS = `COPY public.notes (id) FROM stdin;\n${'1234567\n'.repeat(700)}`;
const PG_HALF = `${comment('PostgreSQL database dump')}${ROWS}12`;
const PG = `${PG_HALF}\n\\.\n\n${comment('PostgreSQL database dump complete')}`;
const CLUSTER_HALF = `${comment('PostgreSQL database cluster dump')}CREATE ROLE shop;\n${PG}`;
const MYSQL_HALF = `-- MariaDB dump 10.19\n/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;
INSERT INTO notes VALUES\n(1),`;
const MYSQL = `${MYSQL_HALF}(2);\n/*!40101 SET SQL_MODE=@OLD_SQL_MODE */;\n`;
const QUOTING = PG.replace(ROWS, `INSERT INTO notes VALUES ('\n${comment('PostgreSQL database dump')}');\n`);
const ROUTINE = `CREATE FUNCTION g() AS $$\n${comment('PostgreSQL database dump')}$$;\n`;
const withRoutine = (dump) => dump.replace(ROWS, () => `${ROUTINE}${ROWS}`);
const XML_HALF = '<?xml version="1.0"?>\n<mysqldump xmlns:xsi="">\n<database name="a">';
const MONGO_HALF = `\x6d\xe2\x99\x81\x67\0\0\0\0\xff\xff\xff\xff${PG_HALF}`;
const CUSTOM_HALF = 'PGDMP\x01\x10\0\x04\x08\x01\0\0\0\0\0\x01\0\x06\0\0\0\0\x04\0\0\0row\n';
const bytesOf = (...parts) => Buffer.from(parts.join(''), 'latin1');

async function endOf(output, chunkBytes) {
  const check = new DumpEndCheck();
  for (let at = 0; at < output.length; at += chunkBytes) await check.write(output.subarray(at, at + chunkBytes));
  return check.conclude();
}

describe.each([
  ['plain', (parts) => bytesOf(...parts)],
  ['in one gzip stream', (parts) => gzipSync(bytesOf(...parts))],
  ['in a gzip stream each', (parts) => Buffer.concat(parts.map((part) => gzipSync(bytesOf(part))))],
  ['in one zstd frame', (parts) => zstdCompressSync(bytesOf(...parts))],
  ['in a zstd frame each', (parts) => Buffer.concat(parts.map((part) => zstdCompressSync(bytesOf(part))))],
])('dumps that are %s', (_, pack) => {
  it.each([
    ['half of one', [PG_HALF], 'cut'],
    ['half of the first', [PG_HALF, PG], 'cut'],
    ['half of the first, before one with INSERT', [PG_HALF, QUOTING], 'cut'],
    ['half of the last', [MYSQL, MYSQL_HALF], 'cut'],
    ["half of MySQL's first", [MYSQL_HALF, MYSQL], 'cut'],
    ['half of a cluster', [CLUSTER_HALF], 'cut'],
    ['half of the first, after a routine', [withRoutine(PG_HALF), PG], 'cut'],
    ['half of an XML dump', [XML_HALF], 'cut'],
    ["half of MongoDB's archive", [MONGO_HALF], 'cut'],
    ["MongoDB's whole archive", [MONGO_HALF, '\0\xff\xff\xff\xff'], 'whole'],
    ["half of PostgreSQL's archive", [CUSTOM_HALF], 'cut'],
    ["PostgreSQL's archive, cut at a table's start", [CUSTOM_HALF, '\0\0\0\0\0\x01\0\x07\0\0\0'], 'cut'],
    ["PostgreSQL's whole archive and a message", [CUSTOM_HALF, '\0\0\0\0\0', 'Done.\n'], 'whole'],
    ['a whole XML dump', [XML_HALF, '</database>\n</mysqldump>\n'], 'whole'],
    ['a routine that quotes a dump', [withRoutine(PG)], 'whole'],
    ['whole ones', [PG, PG, MYSQL], 'whole'],
    ['a whole cluster', [CLUSTER_HALF, comment('PostgreSQL database cluster dump complete')], 'whole'],
    ['a row that quotes a dump', [QUOTING], 'whole'],
    ['an archive with half a dump in it', ['old.sql\0\0\0', PG_HALF], 'unknown'],
    ['other text', [ROWS, PG_HALF], 'unknown'],
  ])('with %s', async (_name, parts, wanted) => {
    for (const chunkBytes of [1, 50, 65_536]) expect(await endOf(pack(parts), chunkBytes)).toBe(wanted);
  });
});

it('finds a zstd frame that is cut before its first block ends, and accepts a dump in several frames', async () => {
  expect(await endOf(zstdCompressSync(PG).subarray(0, -5), 10)).toBe('cut');
  const frames = Buffer.concat([PG.slice(0, 500), PG.slice(500)].map((part) => zstdCompressSync(part)));
  for (const chunkBytes of [1, 10, 65_536]) expect(await endOf(frames, chunkBytes)).toBe('whole');
});

it('judges a damaged gzip stream by what it could read', async () => {
  const packed = gzipSync(PG);
  expect(await endOf(packed.subarray(0, -30), 10)).toBe('cut');
  for (const text of ['done\n', ROWS])
    expect(await endOf(Buffer.concat([packed, Buffer.from(text)]), 65_536)).not.toBe('cut');
  expect(await endOf(Buffer.concat([gzipSync(PG_HALF), Buffer.from('done\n')]), 65_536)).toBe('cut');
  expect(await endOf(Buffer.concat([packed.subarray(0, 2), Buffer.from(ROWS)]), 10)).toBe('unknown');
});

describe.each(['xz', 'bzip2', 'lz4', 'pzstd'])('a dump from %s', { tags: 'compressors' }, (program) => {
  const pack = (text) => execFileSync(program, ['-cq'], { input: text });
  const large = (dump) => dump.replace(ROWS, ROWS.repeat(500));

  it.each([
    ['is whole', () => [pack(large(PG))], 'whole'],
    ['is half of one', () => [pack(large(PG_HALF))], 'cut'],
    ['has half of its second stream', () => [pack(PG), pack(MYSQL_HALF)], 'cut'],
    ['has a line after its stream', () => [pack(PG), Buffer.from('The dump is done.\n')], 'whole'],
    ['is cut in its first block', () => [pack(PG).subarray(0, 30)], 'cut'],
    ['is other data', () => [pack(ROWS.repeat(500))], 'unknown'],
  ])('that %s', async (_, parts, wanted) => {
    const output = Buffer.concat(parts());
    for (const size of [50, 65_536]) expect(await endOf(output, size)).toBe(wanted);
  });
});

it('accepts a dump whose decompressor is not installed', { tags: 'compressors' }, async () => {
  const packed = execFileSync('xz', { input: PG });
  vi.stubEnv('PATH', '/nonexistent');
  onTestFinished(() => vi.unstubAllEnvs());
  expect(await endOf(packed, 10)).toBe('unknown');
});
