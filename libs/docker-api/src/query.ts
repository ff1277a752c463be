import { DockerError } from './docker-error.ts';
import { checkJsonLimits } from './json-limits.ts';

/** Each value is compared with every object of a list. */
const FILTER_VALUES_MAX = 1_000;

/** The `filters` parameter. The values of one key are alternatives, and all keys must match. */
export type Filters = ReadonlyMap<string, readonly string[]>;

/**
 * Reads both forms that clients send: `{"name":["a"]}` and `{"name":{"a":true}}`. With `accepted`, any other key is
 * refused. Throws DockerError.
 */
export function parseFilters(text: string | null, accepted?: readonly string[]): Filters {
  const filters = new Map<string, readonly string[]>();
  for (const [key, given] of Object.entries(parseObject(text))) {
    if (accepted !== undefined && !accepted.includes(key)) throw new DockerError(400, `invalid filter '${key}'`);
    const values: unknown[] = Array.isArray(given) ? given : isObject(given) ? Object.keys(given) : [undefined];
    if (given === null) continue;
    if (!values.every((value) => typeof value === 'string')) {
      throw new DockerError(400, `invalid filter '${key}': expected a list of strings`);
    }
    if (values.length > 0) filters.set(key, values);
  }
  return filters;
}

/** The parameter's text, for a request to an engine. */
export function formatFilters(filters: Filters): string {
  const entries = [...filters].map(([key, values]) => [key, Object.fromEntries(values.map((value) => [value, true]))]);
  return JSON.stringify(Object.fromEntries(entries));
}

/** Whether the labels satisfy every `key` and `key=value` of a label filter. */
export function matchesLabels(labels: Readonly<Record<string, string>>, filter: readonly string[] = []): boolean {
  return filter.every((entry) => {
    const equals = entry.indexOf('=');
    return equals < 0 ? Object.hasOwn(labels, entry) : labels[entry.slice(0, equals)] === entry.slice(equals + 1);
  });
}

/** A boolean query parameter, as the engine reads it. */
export function parseFlag(text: string | null): boolean {
  return !['', '0', 'no', 'false', 'none'].includes((text ?? '').trim().toLowerCase());
}

function parseObject(text: string | null): object {
  if (text === null || text === '') return {};
  checkJsonLimits(text, 'The "filters" parameter', FILTER_VALUES_MAX);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new DockerError(400, 'invalid filter: the "filters" parameter is not JSON', { cause });
  }
  if (value === null) return {};
  if (!isObject(value)) throw new DockerError(400, 'invalid filter: the "filters" parameter is not a JSON object');
  return value;
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
