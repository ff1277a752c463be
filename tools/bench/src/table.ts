import { median } from './latency.ts';

/** Collects the rounds of a benchmark, and shows their medians in Markdown. */
export class Table {
  readonly #columns: readonly string[];
  readonly #rivals: readonly string[];
  readonly #rows = new Map<string, { readonly unit: string; readonly cells: Map<string, number[]> }>();

  /** Each of the `rivals` gets a further column, with the ratio of the first column to its own. */
  constructor(columns: readonly { readonly name: string }[], rivals = columns.slice(1)) {
    this.#columns = columns.map(({ name }) => name);
    this.#rivals = rivals.map(({ name }) => name);
  }

  add(row: string, column: { readonly name: string }, value: number, unit: string): void {
    const cells = this.#rows.get(row)?.cells ?? new Map<string, number[]>();
    cells.set(column.name, [...(cells.get(column.name) ?? []), value]);
    this.#rows.set(row, { unit, cells });
  }

  toString(): string {
    const head = ['', ...this.#columns, ...this.#rivals.map((name) => `Ratio to ${name}`)];
    const rows = [...this.#rows].map(([row, { unit, cells }]) => {
      const of = (column = ''): number => median(cells.get(column) ?? []);
      const ratios = this.#rivals.map((rival) => cell(of(this.#columns[0]) / of(rival), ''));
      return [row, ...this.#columns.map((column) => cell(of(column), unit)), ...ratios];
    });
    const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
    return ['', line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
  }
}

function cell(value: number, unit: string): string {
  if (!Number.isFinite(value)) return '';
  const digits = unit === 'ms' || value >= 100 ? 0 : value >= 10 ? 1 : 2;
  return `${Number(value.toFixed(digits))}${/^\w/.test(unit) ? ' ' : ''}${unit}`;
}
