import { describe, expect, it } from 'vitest';
import { NftPacketFilter } from './nft-packet-filter.ts';
import { renderDifference } from './table-difference.ts';
import { renderReplacement, revisionChain } from './transaction-text.ts';

const block = (title, ...lines) => `  ${title} {\n${lines.map((line) => `    ${line}\n`).join('')}  }\n`;
const tableOf = (...blocks) => ({ family: 'ip', name: 't', body: blocks.join('') });
const ports = (list) => block('map ports', 'type inet_service : verdict', `elements = { ${list} }`);
const entry = (priority) =>
  block('chain in', `type nat hook prerouting priority ${priority};`, 'tcp dport vmap @ports');

const before = tableOf(block('chain a', 'drop'), block('chain b'), ports('1 : goto a, 2 : goto b, 3 : drop'), entry(0));
const after = tableOf(block('chain a', 'accept'), block('chain c'), ports('1 : goto a, 2 : goto c'), entry(0));

describe('the difference between two tables', () => {
  it('leaves the chains and elements alone that are the same', () => {
    expect(renderDifference(before, after).split('\n')).toEqual([
      `delete chain ip t ${revisionChain(before)}`,
      'flush chain ip t a',
      'flush chain ip t b',
      'table ip t {',
      ...['  chain a {', '    accept', '  }', '  chain c {', '  }', `  chain ${revisionChain(after)} {`, '  }'],
      '}',
      'delete element ip t ports { 2, 3 }',
      'add element ip t ports { 2 : goto c }',
      'delete chain ip t b',
      '',
    ]);
  });

  const ranges = (list) => block('set s', 'type ipv4_addr', 'flags interval', `elements = { ${list} }`);
  it.each([
    ['a hook', entry(0), entry(1)],
    ['the list of sets', '', ports('1 : drop')],
    ['a set of ranges', ranges('10.0.0.0/8'), ranges('10.0.0.0/9')],
  ])('is not rendered if %s changes', (_, from, to) => {
    expect(renderDifference(tableOf(from), tableOf(to))).toBeUndefined();
  });
});

describe('a host table', () => {
  const [difference, whole] = [renderDifference(before, after), renderReplacement([after])];

  it.each([
    ['is changed in place', 'as loaded', false, [difference]],
    ['is replaced if it has drifted', 'flushed', false, [whole]],
    ['is replaced if nft refuses the change', 'as loaded', true, [difference, whole]],
  ])('%s', async (_, laterListing, refusesChange, expected) => {
    const { signal } = new AbortController();
    const inputs = [];
    let stdout = 'as loaded';
    const run = async (_argv, { input }) => {
      if (input !== undefined) inputs.push(input);
      return { code: refusesChange && input === difference ? 1 : 0, stdout, stderr: '' };
    };
    const filter = new NftPacketFilter({ run });
    await filter.replaceTables({ kind: 'host' }, [before], signal);
    await filter.noteHostContents(signal);
    stdout = laterListing;
    await filter.replaceTables({ kind: 'host' }, [after], signal);
    expect(inputs.slice(1)).toEqual(expected);
  });
});
