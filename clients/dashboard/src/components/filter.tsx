import type { SeriesSpan } from '@skep/contracts';
import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { useSearchParams } from 'wouter-preact';

/** A parameter of the page's URL as state, so that a filtered view can be shared. */
export function useParameter(name: string, fallback = ''): readonly [string, (value: string) => void] {
  const [parameters, setParameters] = useSearchParams();
  const set = (value: string): void => {
    const next = new URLSearchParams(location.search);
    if (value === fallback) next.delete(name);
    else next.set(name, value);
    setParameters(next, { replace: true });
  };
  return [parameters.get(name) ?? fallback, set];
}

/** A search field, and a test of whether some texts together contain all of its words. */
export function useFilter(label: string): { readonly field: VNode; readonly matches: (...texts: string[]) => boolean } {
  const [query, setQuery] = useParameter('q');
  // Faster than converting every text of a long list to lower case.
  const words = (query.match(/\S+/g) ?? []).map((word) => new RegExp(word.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'), 'i'));
  const matches = (...texts: string[]): boolean => words.every((word) => texts.some((text) => word.test(text)));
  const field = (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      value={query}
      onInput={(event) => setQuery(event.currentTarget.value)}
    />
  );
  return { field, matches };
}

const HOUR_MS = 3_600_000;
const PERIODS = [
  ['1h', 'Last hour', HOUR_MS],
  ['24h', 'Last 24 hours', 24 * HOUR_MS],
  ['7d', 'Last 7 days', 7 * 24 * HOUR_MS],
  ['30d', 'Last 30 days', 30 * 24 * HOUR_MS],
] as const;

/** A choice of how far back a list reaches. */
export function usePeriod(): { readonly field: VNode; readonly sinceAtMs: number } {
  const [chosen, choose] = useParameter('since', '24h');
  const [key, , spanMs] = PERIODS.find(([name]) => name === chosen) ?? PERIODS[1];
  const field = (
    <select aria-label="Period" value={key} onChange={(event) => choose(event.currentTarget.value)}>
      {PERIODS.map(([name, label]) => (
        <option key={name} value={name}>
          {label}
        </option>
      ))}
    </select>
  );
  return { field, sinceAtMs: useMemo(() => Date.now() - spanMs, [spanMs]) };
}

export const SPANS: Readonly<Record<SeriesSpan, string>> = {
  hour: 'Last hour',
  day: 'Last 24 hours',
  week: 'Last 7 days',
};

/** A choice of how far back the page's charts reach. */
export function useSpan(): { readonly field: VNode; readonly span: SeriesSpan } {
  const [chosen, choose] = useParameter('span', 'hour');
  const span = Object.hasOwn(SPANS, chosen) ? (chosen as SeriesSpan) : 'hour';
  const field = (
    <select aria-label="Period of the charts" value={span} onChange={(event) => choose(event.currentTarget.value)}>
      {Object.entries(SPANS).map(([name, label]) => (
        <option key={name} value={name}>
          {label}
        </option>
      ))}
    </select>
  );
  return { field, span };
}
