import type { ComponentChildren, VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { useSearch } from 'wouter-preact';

const ROWS_PER_PAGE = 50;

type Column<T> = readonly [title: string, cell: (row: T) => ComponentChildren];

interface TableProps<T> {
  readonly rows: readonly T[];
  readonly columns: readonly Column<T>[];
  readonly keyOf?: (row: T) => string;
  /** Shown instead of a table without rows. */
  readonly empty: VNode;
}

/** Shows a page of rows at a time. On a narrow screen, each row becomes a card with its column titles. */
export function Table<T>({ rows, columns, keyOf, empty }: TableProps<T>): VNode {
  const [start, setStart] = usePageStart(rows, keyOf);
  const card = useRef<HTMLDivElement>(null);
  const turnTo = (index: number): void => {
    setStart(index);
    card.current?.scrollIntoView();
  };
  if (rows.length === 0) return empty;
  return (
    <div class="card table" ref={card}>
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
          {rows.slice(start, start + ROWS_PER_PAGE).map((row, index) => (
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
      {rows.length > ROWS_PER_PAGE && <Pager start={start} count={rows.length} turnTo={turnTo} />}
    </div>
  );
}

/** The index of the first row shown. A new filter resets it, and rows added at the top do not move a later page. */
function usePageStart<T>(
  rows: readonly T[],
  keyOf: TableProps<T>['keyOf'],
): readonly [number, (start: number) => void] {
  const search = useSearch();
  const [, redraw] = useState({});
  const place = useRef({ start: 0, search, rows }).current;
  if (place.search !== search || rows.length <= ROWS_PER_PAGE) place.start = 0;
  if (place.start > 0 && keyOf !== undefined) {
    const [top, first] = [place.rows[0], place.rows[place.start]].map((row) => row && keyOf(row));
    const added = rows.findIndex((row) => keyOf(row) === top);
    const moved = rows[place.start + added];
    if (added > 0 && moved !== undefined && keyOf(moved) === first) place.start += added;
  }
  if (place.start >= rows.length) place.start = lastPageStart(rows.length);
  Object.assign(place, { search, rows });
  const setStart = (start: number): void => {
    place.start = start;
    redraw({});
  };
  return [place.start, setStart];
}

function lastPageStart(count: number): number {
  return Math.max(0, Math.ceil(count / ROWS_PER_PAGE) - 1) * ROWS_PER_PAGE;
}

interface PagerProps {
  readonly start: number;
  readonly count: number;
  readonly turnTo: (start: number) => void;
}

function Pager({ start, count, turnTo }: PagerProps): VNode {
  const end = Math.min(count, start + ROWS_PER_PAGE);
  const turns = [
    ['First', 0, start === 0],
    ['Previous', Math.max(0, start - ROWS_PER_PAGE), start === 0],
    ['Next', end, end === count],
    ['Last', lastPageStart(count), end === count],
  ] as const;
  return (
    <nav class="pager" aria-label="Pages">
      <span class="muted">
        {(start + 1).toLocaleString()} to {end.toLocaleString()} of {count.toLocaleString()}
      </span>
      {turns.map(([label, index, isDisabled]) => (
        <button key={label} type="button" disabled={isDisabled} onClick={() => turnTo(index)}>
          {label}
        </button>
      ))}
    </nav>
  );
}

export function idOf({ id }: { readonly id: string }): string {
  return id;
}
