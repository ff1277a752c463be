import type { FilterTable } from '@skep/ports';
import { revisionChain } from './transaction-text.ts';

const CHAIN = /^ {2}chain (\S+) \{\n[^]*?^ {2}\}\n/gm;
/** A set or map without flags, whose elements are neither ranges nor added by packets. */
const PLAIN_SET = /^( {2}(?:set|map) (\S+) \{\n {4}type [^\n;]+\n)(?: {4}elements = \{ (.*) \}\n)? {2}\}\n/gm;
const HOOK = /^ {4}type .* hook .*$/m;

interface Parts {
  /** The text of each chain, by name. */
  readonly chains: ReadonlyMap<string, string>;
  readonly elements: ReadonlyMap<string, ReadonlySet<string>>;
  /** Everything else. */
  readonly frame: string;
}

/**
 * One transaction that rewrites only the chains and elements that differ. Undefined if anything else differs.
 *
 * Replacing a table is not atomic for a packet that is passing it. The packet can finish the old rules after their sets
 * have been emptied, or pass the new chain before the commit and the old one after it.
 */
export function renderDifference(from: FilterTable, to: FilterTable): string | undefined {
  const [before, after] = [partsOf(from), partsOf(to)];
  const outdated = [...before.chains].filter(([name, text]) => after.chains.get(name) !== text);
  const keepsHook = ([name, text]: readonly [string, string]): boolean =>
    HOOK.exec(text)?.[0] === HOOK.exec(after.chains.get(name) ?? text)?.[0];
  if (before.frame !== after.frame || !outdated.every(keepsHook)) return undefined;
  const table = `${to.family} ${to.name}`;
  const written = [...after.chains].flatMap(([name, text]) => (before.chains.get(name) === text ? [] : text));
  const elements = [...after.elements].flatMap(([name, wanted]) => {
    const had = before.elements.get(name) ?? new Set<string>();
    const command = (verb: string, members: readonly string[]): string[] =>
      members.length === 0 ? [] : [`${verb} element ${table} ${name} { ${members.join(', ')} }`];
    const goneKeys = [...had].flatMap((member) => (wanted.has(member) ? [] : member.split(' : ', 1)));
    const added = [...wanted].filter((member) => !had.has(member));
    return [...command('delete', goneKeys), ...command('add', added)];
  });
  // Chains are created before elements refer to them, and deleted after that has ended.
  return [
    `delete chain ${table} ${revisionChain(from)}`,
    ...outdated.map(([name]) => `flush chain ${table} ${name}`),
    `table ${table} {\n${written.join('')}  chain ${revisionChain(to)} {\n  }\n}`,
    ...elements,
    ...outdated.flatMap(([name]) => (after.chains.has(name) ? [] : `delete chain ${table} ${name}`)),
    '',
  ].join('\n');
}

function partsOf({ body }: FilterTable): Parts {
  const chains = [...body.matchAll(CHAIN)].map(([text, name = '']) => [name, text] as const);
  const sets = [...body.matchAll(PLAIN_SET)].map(
    ([, , name = '', list]) => [name, new Set(list?.split(', '))] as const,
  );
  return { chains: new Map(chains), elements: new Map(sets), frame: body.replace(CHAIN, '').replace(PLAIN_SET, '$1') };
}
