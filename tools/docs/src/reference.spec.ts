import { readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { prose, table } from './markdown.ts';
import { generateReference, ROOT } from './reference.ts';
import { keyRows } from './yaml-page.ts';

const pages = await generateReference();

describe('the generated reference', () => {
  it.each([...pages])('%s is up to date', (file, text) => {
    expect(readFileSync(path.join(ROOT, file), 'utf8'), `${file} is stale. Run "npm run docs".`).toBe(text);
  });

  it('includes nested commands and the flags that help hides', () => {
    expect(pages.get('docs/reference/swarmctl.md')).toContain('\n#### swarmctl cluster backup verify\n');
    expect(pages.get('docs/reference/swarmctl.md')).toContain('| `--default-addr-pool-mask-length <bits>` |');
  });

  it('lists keys below lists and below names that the user chooses', () => {
    const item = { properties: { size: { expected: 'a size', description: 'Size' } }, required: ['size'] };
    const rows = keyRows({ properties: { disks: { items: item, additionalProperties: item } } }, '');
    expect(rows.map(([key]) => key)).toEqual(['`disks`', '`disks[].size` (required)', '`disks.NAME.size` (required)']);
  });

  it('keeps text from being read as Markdown', () => {
    expect(table(['A'], [[prose('<a> *b* on|off\n`<c>` snake_case')]])).toBe(
      '| A |\n|---|\n| \\<a> \\*b\\* on\\|off `<c>` snake_case |',
    );
  });
});
