import { createHash } from 'node:crypto';
import type { FilterTable, FilterTableChange } from '@skep/ports';

/**
 * The name of the empty chain that marks which text a table was loaded from. A table comment would be more natural, but
 * nft 1.0 does not list those as JSON, and looking up one chain by name is cheap.
 */
export function revisionChain(table: FilterTable): string {
  const digest = createHash('sha256')
    .update(`${table.family} ${table.name}\n${table.revision ?? table.body}`)
    .digest('hex');
  return `rev_${digest.slice(0, 16)}`;
}

/**
 * One nftables transaction that replaces the tables, whether or not they exist. Declaring each table first makes its
 * `delete` valid, and nft commits the file atomically.
 */
export function renderReplacement(tables: readonly FilterTable[]): string {
  return tables
    .map((table) => {
      const name = `${table.family} ${table.name}`;
      const body = table.body.endsWith('\n') ? table.body : `${table.body}\n`;
      const mark = `  chain ${revisionChain(table)} {\n  }\n`;
      return `table ${name} {}\ndelete table ${name}\ntable ${name} {\n${body}${mark}}\n`;
    })
    .join('');
}

/**
 * One line, and so one transaction, that updates tables incrementally. It deletes the old revision mark, so nft refuses
 * the whole change if a table is not at the revision that the change was computed from.
 */
export function renderChange(changes: readonly FilterTableChange[]): string {
  return changes
    .flatMap(({ from, to, commands }) => {
      const table = `${to.family} ${to.name}`;
      const marks = [`delete chain ${table} ${revisionChain(from)}`, `add chain ${table} ${revisionChain(to)}`];
      return revisionChain(from) === revisionChain(to) ? [] : [...marks, ...commands];
    })
    .join('; ');
}

/** One transaction that removes the table and succeeds when there is none. */
export function renderRemoval(family: FilterTable['family'], name: string): string {
  return `table ${family} ${name} {}\ndelete table ${family} ${name}\n`;
}

/** A transaction for interactive nft, which commits each line by itself. Lists that span lines end them with commas. */
export function asOneLine(text: string): string {
  return text
    .trim()
    .replace(/([,{])\n\s*/g, '$1 ')
    .replace(/;?\n\s*/g, '; ');
}
