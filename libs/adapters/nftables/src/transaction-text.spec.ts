import type { FilterTable } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { asOneLine, renderRemoval, renderReplacement, revisionChain } from './transaction-text.ts';

const table: FilterTable = { family: 'ip', name: 'skep', body: '  chain a {\n  }\n' };

describe('renderReplacement', () => {
  it('deletes and adds in one text, valid whether or not the table exists, and marks the revision', () => {
    expect(renderReplacement([table])).toBe(
      [
        'table ip skep {}',
        'delete table ip skep',
        'table ip skep {',
        '  chain a {',
        '  }',
        `  chain ${revisionChain(table)} {`,
        '  }',
        '}',
        '',
      ].join('\n'),
    );
  });

  it('puts all tables into one transaction', () => {
    const text = renderReplacement([table, { ...table, name: 'other' }]);
    expect(text.match(/^delete table/gm)).toHaveLength(2);
  });

  it('adds a newline after a body that lacks one', () => {
    expect(renderReplacement([{ ...table, body: '  chain a {\n  }' }])).toContain('  }\n  chain rev_');
  });
});

describe('revisionChain', () => {
  it('is equal for equal tables, and changes with the body, name or family', () => {
    const others: FilterTable[] = [
      { ...table, body: `${table.body} ` },
      { ...table, name: 'skep2' },
      { ...table, family: 'inet' },
    ];
    expect(revisionChain({ ...table })).toBe(revisionChain(table));
    expect(new Set([table, ...others].map(revisionChain)).size).toBe(4);
    expect(revisionChain(table)).toMatch(/^rev_[0-9a-f]{16}$/);
  });
});

describe('renderRemoval', () => {
  it('succeeds without the table too, since it adds it first', () => {
    expect(renderRemoval('ip', 'skep')).toBe('table ip skep {}\ndelete table ip skep\n');
  });
});

describe('asOneLine', () => {
  it('ends statements with semicolons, and keeps a list that spans lines whole', () => {
    const text = 'table ip a {}\ntable ip a {\n  set s {\n    type mark;\n    elements = { 1,\n      2 }\n  }\n}\n';
    expect(asOneLine(text)).toBe('table ip a {}; table ip a { set s { type mark; elements = { 1, 2 }; }; }');
  });
});
