import { globSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { findBrokenLinks } from './links.ts';
import { ROOT } from './reference.ts';

describe('links', () => {
  it('all resolve in this repository', () => {
    const folders = '{.github,charts,clients,deploy,docs,libs,proto,services,test,tools}';
    const files = globSync(['*', '.*', `${folders}/**/*`], {
      cwd: ROOT,
      exclude: (name) => /(^|\/)(node_modules|dist)$/.test(name),
    })
      .map((file) => path.join(ROOT, file))
      // This file has broken links on purpose.
      .filter((file) => statSync(file).isFile() && file !== import.meta.filename)
      .map((file) => [path.relative(ROOT, file), readFileSync(file, 'utf8')] as const);
    expect(files.map(([file]) => file)).toContain('docs/guides/install.md');
    expect(findBrokenLinks(new Map(files))).toEqual([]);
  });

  it('lead from the index to every page of the manual', () => {
    const index = readFileSync(path.join(ROOT, 'docs/README.md'), 'utf8');
    const pages = globSync('{guides,runbooks,reference,internals}/*.md', { cwd: path.join(ROOT, 'docs') });
    expect(pages).toContain('runbooks/site-down.md');
    expect(pages.filter((page) => !index.includes(`](${page})`))).toEqual([]);
  });

  it.each([
    ['README.md', '[a](docs/a.md#a-users-guide) [b](docs) [c](https://example.org/docs/c.md) `[d](d.md)`', []],
    ['docs/b.md', '# B\n[a](a.md) [b](#b)', []],
    ['docs/b.md', '[a](../a.md) [b](a.md#comment) [c](#c)', ['../a.md', 'a.md#comment', '#c']],
    ['src/main.ts', '// See docs/a.md. Not docs/gone.md, nor docs/a.md#gone.', ['docs/gone.md', 'docs/a.md#gone']],
  ])('are checked in %s: %j', (file, text, broken) => {
    const files = new Map([
      ['docs/a.md', "# A user's `guide`\n```sh\n# comment\n```\n"],
      [file, text],
    ]);
    expect(findBrokenLinks(files)).toEqual(broken.map((link) => `${file}: ${link}`));
  });
});
