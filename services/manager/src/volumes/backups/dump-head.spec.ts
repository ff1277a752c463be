import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { DumpHead } from './dump-head.ts';

const dumpOf = (drops, rest = '') =>
  Buffer.from(`--\n-- PostgreSQL database dump\n--\n${drops}\n--\n-- Name: f; Type: FUNCTION\nDROP TABLE t;\n${rest}`);
const DROPS = 'ALTER TABLE ONLY public.t DROP CONSTRAINT t_pkey;\nDROP TABLE public.t;';

it.each([
  ['a dump without --clean', dumpOf(''), 0],
  ['one with --clean', dumpOf(DROPS), 2],
  ['one with --if-exists', dumpOf('DROP TABLE IF EXISTS public.t;'), 0],
  ['a compressed one', gzipSync(dumpOf(DROPS)), 2],
  ['a large compressed one', gzipSync(dumpOf(DROPS, 'row\n'.repeat(5_000_000))), 2],
  ['another format', Buffer.from('PGDMP\0\0'), undefined],
])('counts the statements that may fail in %s', async (_, dump, expected) => {
  const head = new DumpHead();
  for (let at = 0; at < dump.length; at += 50) await head.write(dump.subarray(at, at + 50));
  const { dropCount, isSqlWithoutXz } = await head.conclude();
  expect(dropCount).toBe(expected);
  expect(isSqlWithoutXz).toBe(expected !== undefined);
});
