import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ProjectDisk, sentModeOf } from './project-disk.ts';
import { SizeLimit } from './size-limit.ts';

it.each([
  ['linux', 0o775, 'true', 0o755],
  ['linux', 0o664, '#!/bin/sh', 0o644],
  ['linux', 0o600, 'key', 0o600],
  ['win32', 0o666, '#!/bin/sh', 0o755],
  ['win32', 0o666, 'text', 0o644],
])('on %s, sends mode %i with %j as %i', (platform, mode, content, expected) => {
  expect(sentModeOf(mode, Buffer.from(content), platform)).toBe(expected);
});

it('lets the event loop turn between the files of a slow disk', async () => {
  const project = mkdtempSync(`${tmpdir()}/skep-disk-`);
  for (const name of 'abcde') writeFileSync(`${project}/${name}`, name);
  let [nowMs, turns] = [0, 0];
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 1_000));
  const count = () => ((turns += 1), (next = setImmediate(count)));
  let next = setImmediate(count);
  onTestFinished(() => (clock.mockRestore(), clearImmediate(next), rmSync(project, { recursive: true })));
  await new ProjectDisk({ project, home: '/nowhere' }).scan(project, false, []);
  expect(turns).toBeGreaterThanOrEqual(10);
});

it('names the largest folder past the limit, also one that comes late and has no end', () => {
  const limit = new SizeLimit('/shop');
  const add = (folder, count) => {
    for (let at = 0; at < count; at += 1) limit.add({ top: '/shop/app', name: `${folder}/${at % 7}/${at}`, bytes: 1 });
  };
  add('assets', 9_000);
  expect(() => add('web/node_modules', 1e9)).toThrow('./app/web/node_modules has at least 41,001 entries');
});
