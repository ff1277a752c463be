import type { ComponentChildren, VNode } from 'preact';
import { useFirst } from './layout.tsx';

const ROWS_AT_ONCE = 100;

type Column<T> = readonly [title: string, cell: (row: T) => ComponentChildren];

interface TableProps<T> {
  readonly rows: readonly T[];
  readonly columns: readonly Column<T>[];
  readonly keyOf?: (row: T) => string;
  /** Shown instead of a table without rows. */
  readonly empty: VNode;
}

/** On a narrow screen, each row becomes a card with its column titles. */
export function Table<T>({ rows, columns, keyOf, empty }: TableProps<T>): VNode {
  const { shown, more } = useFirst(rows, ROWS_AT_ONCE);
  if (rows.length === 0) return empty;
  return (
    <div class="card table">
      <table>
        <thead>
          <tr>
            {columns.map(([title]) => (
              <th key={title} scope="col">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {shown.map((row, index) => (
            <tr key={keyOf?.(row) ?? index}>
              {columns.map(([title, cell]) => (
                <td key={title} data-title={title}>
                  <span>{cell(row)}</span>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </div>
  );
}

export function idOf({ id }: { readonly id: string }): string {
  return id;
}
