import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { reviseSet } from './checkout-differences.ts';
import { MountPlan } from './mount-plan.ts';
import { ProjectDisk } from './project-disk.ts';

it.each([
  ['a key that a clone lacks', { before: ['a.key', 'b'], here: ['c'] }, ['a.key', 'c']],
  ['a key that is removed on purpose', { before: ['a.key'], here: ['c'], forced: ['a.key'] }, ['c']],
  ['another key beside a tracked file', { before: ['a.key', 'c'], here: ['b.key', 'c'] }, ['a.key', 'b.key', 'c']],
  ['a key of a removed stack', { before: [], given: ['a.key', 'b'], here: ['c'], written: [] }, ['c', 'a.key']],
  ['a new build', { before: ['a.key'], here: ['b.key'] }, ['b.key']],
  ['a file that is ignored now', { before: ['a.key', 'c'], here: ['a.key', 'c'], written: [] }, ['a.key', 'c']],
  ['development data', { before: ['c'], here: ['c', '2.log', 'index'], written: ['1.log'] }, ['c']],
  ['a tracked file', { before: [], here: ['2.log'], tracked: ['2.log'], written: ['1.log'] }, ['2.log']],
  ['a new setting beside data', { before: ['c'], here: ['c', 'd.yml', 'e.png'], written: ['1.log'] }, ['c', 'd.yml']],
  ['data of a type that is new', { before: ['c'], here: ['c', 'd.json', 'e.txt'], written: ['1.log'] }, ['c']],
  [
    'new files for a silent node',
    { before: ['c'], here: ['c', 'd.yml', 'e'], tracked: ['e'], written: [], hasSilentCopy: true },
    ['c', 'e'],
  ],
  ['anything for a volume of data', { before: [], here: ['d.yml'], written: ['1.log'] }, []],
])(
  'decides on %s',
  (_, { before, given = before, here, written, tracked = [], forced = [], hasSilentCopy }, expected) => {
    const project = mkdtempSync(`${tmpdir()}/skep-checkout-`);
    onTestFinished(() => rmSync(project, { recursive: true }));
    mkdirSync(`${project}/d`);
    writeFileSync(`${project}/.gitignore`, '*.key');
    for (const name of here) writeFileSync(`${project}/d/${name}`, name);
    execFileSync('sh', ['-ec', 'git init -q; cd d; git add ../.gitignore "$@"', 'sh', ...tracked], { cwd: project });
    const folders = { project, home: '/nowhere' };
    const disk = new ProjectDisk(folders);
    const mount = { type: 'volume', source: written ? 'shop_d' : '', project: { path: './d' } };
    const delivery = { mount, set: disk.scan(`${project}/d`, Boolean(written), []), forced, services: ['web'] };
    const previous = { entries: before.map((path) => ({ path, kind: 'file' })) };
    const volumes = written ? [{ given, written }] : [];
    const { entries, kept = [] } = reviseSet(new MountPlan({ folders }), disk, delivery, {
      previous,
      volumes,
      hasSilentCopy,
    });
    expect([...entries.map(({ path }) => path), ...kept]).toEqual(expected);
  },
);
