import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { localPathsOf } from './host-data.ts';

it('finds a mount behind symbolic links, and gives up on a loop', { tags: 'linux' }, async () => {
  const folder = mkdtempSync(`${tmpdir()}/links-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, to] of Object.entries({ absolute: '/', relative: 'absolute', loop: 'loop' }))
    symlinkSync(to, `${folder}/${name}`);
  const find = (target) => localPathsOf(process.pid, [{ source: '/srv/data', target }]);
  expect(await find(`${folder}/relative`)).toEqual(await find('/'));
  await expect(find(`${folder}/loop`)).rejects.toThrow('Cannot find the mount');
});
