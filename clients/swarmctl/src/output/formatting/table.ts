import { escapeLine } from '../../cli/escape.ts';

/** Blanks between columns, and the least width of one, as in Docker's tables. */
const COLUMN_GAP = 3;
const COLUMN_WIDTH_MIN = 10;

/**
 * Rows under a header, padded so that columns line up; the last one is left as it is. Every row has as many cells as
 * the header. Here and below, control characters in cells are escaped.
 */
export function renderTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = columnWidths(header, rows);
  return [header, ...rows]
    .map((row) =>
      row
        .map(escapeLine)
        .map((cell, column) => (column === row.length - 1 ? cell : cell.padEnd(widths[column] ?? 0)))
        .join('')
        .trimEnd(),
    )
    .map((line) => `${line}\n`)
    .join('');
}

/** How many characters a column may have for the table to fit into lines of a length; below 0 when it can't. */
export function roomInColumn(
  title: string,
  table: { readonly header: readonly string[]; readonly rows: readonly (readonly string[])[] },
  lineLength: number,
): number {
  const others = columnWidths(table.header, table.rows).filter((_, column) => table.header[column] !== title);
  return lineLength - COLUMN_GAP - others.reduce((sum, width) => sum + width, 0);
}

function columnWidths(header: readonly string[], rows: readonly (readonly string[])[]): readonly number[] {
  return header.map((title, column) =>
    Math.max(
      COLUMN_WIDTH_MIN,
      ...[title, ...rows.map((row) => row[column] ?? '')].map((cell) => escapeLine(cell).length + COLUMN_GAP),
    ),
  );
}

/** `label: value` lines, indented, with the values in one column; pairs without a value are left out. */
export function renderPairs(
  pairs: readonly (readonly [label: string, value: string | undefined])[],
  indent = '',
): string {
  const present = pairs
    .map(([label, value = '']) => [escapeLine(label), escapeLine(value)] as const)
    .filter(([, value]) => value !== '');
  const width = Math.max(0, ...present.map(([label]) => label.length)) + 2;
  return present.map(([label, value]) => `${indent}${`${label}:`.padEnd(width)}${value}\n`).join('');
}

/** Rows without a header, padded so that columns line up. Rows may be of different lengths. */
export function renderColumns(given: readonly (readonly string[])[]): string {
  const rows = given.map((row) => row.map(escapeLine));
  const widths: number[] = [];
  for (const row of rows) {
    row.forEach((cell, column) => {
      widths[column] = Math.max(widths[column] ?? 0, cell.length + COLUMN_GAP);
    });
  }
  return rows
    .map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(''))
    .map((line) => `${line.trimEnd()}\n`)
    .join('');
}
