import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { filePathsIn } from '@skep/objects';
import { describe, expect, it, onTestFinished } from 'vitest';
import { reviseReadOnly, reviseWritable } from './checkout-differences.ts';
import { MountPlan } from './mount-plan.ts';
import { ProjectDisk } from './project-disk.ts';

/** Each deploy first runs a script in the mounted folder, ./d. Git ignores *.key. */
function aCheckout({ isWritable }) {
  const project = mkdtempSync(`${tmpdir()}/skep-checkout-`);
  onTestFinished(() => rmSync(project, { recursive: true }));
  mkdirSync(`${project}/d`);
  const folders = { project, home: '/nowhere' };
  let previous;
  return async (script, { forced = [], ...facts } = {}) => {
    const prelude = 'echo "*.key" >../.gitignore; repo() { git init -q ..; }';
    execFileSync('sh', ['-ec', `${prelude}; ${script}`], { cwd: `${project}/d`, stdio: 'pipe' });
    const [plan, disk, before] = [new MountPlan({ folders }), new ProjectDisk(folders), previous];
    const { entries } = await disk.scan(`${project}/d`, isWritable, []);
    const delivery = { mount: { project: { path: './d' } }, set: { version: 1, entries }, forced, services: ['web'] };
    previous = isWritable
      ? await reviseWritable(plan, disk, delivery, { previous, given: [], isFirstFill: !previous, ...facts })
      : await reviseReadOnly(plan, disk, delivery, previous);
    const said = [...plan.warnings, ...plan.lines.map(({ text }) => text)].join('\n');
    return { names: filePathsIn(previous).join(' '), kept: previous.kept, isSame: previous === before, said };
  };
}

describe('a writable folder', () => {
  const TRACKED = 'repo; touch a b; git add a b';
  const MIGRATED = 'repo; mkdir up; touch a up/1; git add a';
  it.each([
    ['adds a tracked file', TRACKED, 'touch c; git add c', 'a b c', /^$/],
    ['deletes a file that Git tracked', TRACKED, 'git rm -qf b', 'a', /deleting .\/d\/b,/],
    ['leaves out a new untracked file', TRACKED, 'touch c.php', 'same', /not track it: .\/d\/c.php\. .*--overwrite/],
    ['leaves out a change of an untracked file', MIGRATED, 'echo 2 >up/1', 'same', /not track it: .\/d\/up\/1/],
    ['keeps untracked files that are gone', MIGRATED, 'rm -r up', 'same', /Kept in the volume.*.\/d\/up\/1/],
    ['keeps them through an edit', MIGRATED, 'rm -r up; echo 2 >a', 'a up/1', /Kept in the volume/],
    ['keeps a file that is ignored now', TRACKED, 'git rm -qf b; echo b >>../.gitignore', 'same', /^$/],
    ['is unchanged when Git begins to track a file', MIGRATED, 'git add up', 'same', /^$/],
    [
      'replaces a folder with a link',
      'repo; mkdir e; touch a e/b; git add .',
      'rm -r e; ln -s . e; git add .',
      'a e',
      /deleting/,
    ],
    ['adds and changes any file without Git', 'touch a', 'touch b; echo 2 >a', 'a b', /^$/],
    ['deletes nothing without Git', 'touch a b', 'rm b', 'same', /Kept in the volume.*--overwrite .\/d\/b/],
    ['deletes nothing from a copy without .git', TRACKED, 'rm -rf b ../.git', 'same', /Kept in the volume/],
  ])('%s', async (...[, first, second, expected, text]) => {
    const deploy = aCheckout({ isWritable: true });
    await deploy(first);
    const { names, isSame, said } = await deploy(second);
    expect([isSame ? 'same' : names, said]).toEqual([expected, expect.stringMatching(text)]);
  });

  it('sends and deletes untracked files with --overwrite', async () => {
    const deploy = aCheckout({ isWritable: true });
    await deploy(MIGRATED);
    expect((await deploy('mv up/1 up/2; touch b', { forced: ['up'] })).names).toBe('a up/2');
  });

  it('keeps a file that Git had stopped tracking before it went', async () => {
    const deploy = aCheckout({ isWritable: true });
    await deploy(TRACKED);
    await deploy('git rm -q --cached b');
    expect((await deploy('rm b')).names).toBe('a b');
  });

  it('keeps what only the volume knows of, after "stack rm"', async () => {
    const deploy = aCheckout({ isWritable: true });
    const after = await deploy(TRACKED, { isFirstFill: false, given: ['a', 'up/1'] });
    expect([after.names, after.kept, (await deploy('echo 2 >a')).kept]).toEqual(['a b', ['up/1'], ['up/1']]);
  });

  it('gives a volume of data neither development data nor a placeholder', async () => {
    const deploy = aCheckout({ isWritable: true });
    expect((await deploy('repo; touch .gitkeep 1.jpg; git add .gitkeep', { isFirstFill: false })).names).toBe('');
  });
});

it.each([
  ['a key that a clone lacks', 'touch a.key b', 'rm *; touch c', [], 'a.key c'],
  ['a key that is removed on purpose', 'touch a.key', 'rm *; touch c', ['a.key'], 'c'],
  ['another key beside a tracked file', 'touch a.key c', 'mv a.key b.key', [], 'a.key b.key c'],
  ['a new build', 'touch a.key', 'mv a.key b.key', [], 'b.key'],
])('decides for a read-only folder on %s', async (...[, first, second, forced, expected]) => {
  const deploy = aCheckout({ isWritable: false });
  await deploy(`repo; ${first}`);
  expect((await deploy(second, { forced })).names).toBe(expected);
});

describe.each([true, false])('a folder that is writable: %s', (isWritable) => {
  it.each([
    [
      'a submodule',
      'git init -q m; touch m/b; git -C m add b',
      `rm -rf m; mkdir m; git update-index --add --cacheinfo 160000,${'1'.repeat(40)},d/m`,
    ],
    [
      'a part outside a sparse checkout',
      'mkdir m; touch m/b; git add m',
      'git update-index --skip-worktree m/b; rm -r m',
    ],
  ])('keeps %s that was not fetched', async (_, first, second) => {
    const deploy = aCheckout({ isWritable });
    await deploy(`repo; touch a; git add a; ${first}`);
    expect(await deploy(second)).toMatchObject({ names: 'a m/b', said: '' });
  });
});
