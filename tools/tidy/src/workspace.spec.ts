import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';

const root = path.resolve(import.meta.dirname, '../../..');
const COLUMNS_MAX = 120;
const scratch = mkdtempSync(path.join(tmpdir(), 'skep-workspace-'));
afterAll(() => rmSync(scratch, { recursive: true }));

interface PackageJson {
  readonly name: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly nx?: { readonly tags?: readonly string[] };
}

const { workspaces } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as { workspaces: string[] };
const projects = globSync(workspaces, { cwd: root })
  .filter((dir) => existsSync(path.join(root, dir, 'package.json')))
  .sort();

const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
const packageOf = (dir: string): PackageJson => JSON.parse(read(`${dir}/package.json`)) as PackageJson;
const sources = globSync(
  [
    'libs/**/src/**/*.ts',
    'services/**/src/**/*.ts',
    'clients/**/src/**/*.ts',
    'tools/**/src/**/*.ts',
    'test/**/src/**/*.ts',
  ],
  {
    cwd: root,
    exclude: (name) => /(^|\/)(node_modules|dist|generated)$/.test(String(name)),
  },
).filter((file) => !file.includes('/dist/') && !file.includes('/generated/'));

/** A URL cannot be wrapped, so one that has a line to itself may be of any length. */
const isTooWide = (line: string): boolean => line.length > COLUMNS_MAX && !/^\W*https?:\/\/\S+$/.test(line);

describe('every project', () => {
  it.each(projects)('%s has a tag, and references exactly the projects it depends on', (dir) => {
    const manifest = packageOf(dir);
    expect(manifest.nx?.tags ?? []).not.toHaveLength(0);
    const config = JSON.parse(read(`${dir}/tsconfig.json`)) as { references?: { path: string }[] };
    if (config.references === undefined) return;
    const referenced = config.references.map(({ path: to }) => packageOf(path.join(dir, to)).name).sort();
    const depended = Object.keys(manifest.dependencies ?? {})
      .filter((name) => name.startsWith('@skep/'))
      .sort();
    expect(referenced).toEqual(depended);
  });

  it.each(projects.filter((dir) => dir.startsWith('libs/')))('%s says in a README what it is for', (dir) => {
    expect(existsSync(path.join(root, dir, 'README.md'))).toBe(true);
    expect(read(`${dir}/README.md`).split('\n').length).toBeLessThanOrEqual(61);
  });

  it('is listed in the root tsconfig when it is built', () => {
    const listed = (JSON.parse(read('tsconfig.json')) as { references: { path: string }[] }).references
      .map((r) => path.normalize(r.path))
      .sort();
    const built = projects.filter((dir) => read(`${dir}/package.json`).includes('"build"'));
    expect(listed).toEqual(built);
  });
});

describe('every source file', () => {
  it('speaks of no unfinished work and skips no test', () => {
    const marks = /\b(FIXME|XXX)\b|\bTODO(?!\(#\d+\))|\b(it|test|describe)\.(skip|only|todo)\b/;
    const marked = sources.filter((file) => !file.startsWith('tools/tidy/') && marks.test(read(file)));
    expect(marked).toEqual([]);
  });

  it('is not called after what it is not', () => {
    const vague = sources.filter((file) => /(^|\/)(utils?|helpers?|common|misc)(\.ts|\/)/.test(file));
    expect(vague).toEqual([]);
  });

  it('keeps to the line width, unless a URL alone is too long for it', () => {
    const code = globSync(['**/*.{ts,tsx,mjs,cjs}', '.*.cjs'], {
      cwd: root,
      exclude: ['**/node_modules', '**/dist', '**/generated'],
    });
    const wide = code.flatMap((file) =>
      read(file)
        .split('\n')
        .flatMap((line, index) => (isTooWide(line) ? [`${file}:${index + 1}`] : [])),
    );
    expect(code).toEqual(expect.arrayContaining(sources));
    expect(wide).toEqual([]);
  });
});

describe('the width check', () => {
  const words = 'word '.repeat(30);

  it.each([
    ['a string', `const text = '${words}';`, true],
    ['a template', `const text = \`${words}\`;`, true],
    ['a comment with a URL', `// ${words}https://example.com/`, true],
    ['a long URL after other words', `// ${words}https://example.com/${'a'.repeat(COLUMNS_MAX)}`, true],
    ['a long URL on its own', `  // https://example.com/${'a'.repeat(COLUMNS_MAX)}`, false],
    ['a full line', 'a'.repeat(COLUMNS_MAX), false],
  ])('judges %s', (_what, line, expected) => {
    expect(isTooWide(line)).toBe(expected);
  });
});

describe('recorded scenarios', () => {
  it('are all read by a spec', () => {
    const project = path.join(root, 'libs/core/raft');
    const vitest = path.join(root, 'node_modules/vitest/vitest.mjs');
    const run = ['run', 'scenarios.spec', '--config', path.join(root, 'vitest.config.ts'), '--reporter=json'];
    const report = path.join(scratch, 'scenarios.json');
    execFileSync(process.execPath, [vitest, ...run, '--root', project, `--outputFile=${report}`]);
    type Report = { testResults: { assertionResults: { title: string; status: string }[] }[] };
    const played = (JSON.parse(readFileSync(report, 'utf8')) as Report).testResults
      .flatMap(({ assertionResults }) => assertionResults)
      .filter(({ status }) => status === 'passed')
      .map(({ title }) => title.split(' ')[0]);
    expect(played.toSorted()).toEqual(readdirSync(path.join(project, 'testdata')).toSorted());
  });
});
