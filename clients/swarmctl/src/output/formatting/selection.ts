import type { Annotations } from '@skep/contracts';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { LIST_FORMATS, type ListFlags } from './format.ts';
import { nameOrder } from './name-order.ts';
import { repeatable } from '../../spec/service-flags.ts';

/** The filters of a listing: for each name, a test of an object against the filter's value. */
export type Filters<T> = Readonly<Record<string, (object: T, given: string) => boolean>>;

/** As in Docker, all filters with these names must match. Of several filters with any other name, one is enough. */
const LABELS: ReadonlySet<string> = new Set(['label', 'node.label']);

/** Adds the flags of a listing that supports filters. */
export function addListFlags(command: Command, filters: Filters<never>): void {
  const names = Object.keys(filters).map((name) => `${name}=`);
  command
    .option('-q, --quiet', 'Only show IDs')
    .addOption(repeatable('-f, --filter <name=value>', `Filter by ${names.join(', ')}`))
    .option('--format <format>', LIST_FORMATS);
}

/** A predicate for the --filter flags. Throws CliError `usage`, so call it before making any request. */
export function readFilters<T>({ filter: texts = [] }: ListFlags, filters: Filters<T>): (object: T) => boolean {
  const given = texts.map((text) => {
    const [, name = '', wanted = ''] = /^([\w.-]+)=(.+)$/s.exec(text) ?? [];
    const matches = filters[name];
    if (matches !== undefined) return { name, test: (object: T) => matches(object, wanted) };
    throw new CliError(
      'usage',
      `Invalid value "${text}" for --filter. ` +
        `Expected NAME=VALUE, where NAME is one of ${Object.keys(filters).join(', ')}.`,
    );
  });
  const isMetByAnother = (name: string, object: T): boolean =>
    !LABELS.has(name) && given.some((other) => other.name === name && other.test(object));
  return (object) => given.every(({ name, test }) => test(object) || isMetByAnother(name, object));
}

/** Matches a name prefix, ignoring case. */
export function beginsWith(name: string, given: string): boolean {
  return name.toLowerCase().startsWith(given.toLowerCase());
}

/** By NAME, or NAME=VALUE. */
export function hasLabel(labels: Readonly<Record<string, string>>, given: string): boolean {
  const [name = '', ...value] = given.split('=');
  return labels[name] !== undefined && (value.length === 0 || labels[name] === value.join('='));
}

/** Most objects are known by an id and a name, and have labels. */
interface Annotated {
  readonly id: string;
  readonly spec: { readonly annotations: Annotations };
}

export const ANNOTATED_FILTERS = {
  id: ({ id }, given) => id.startsWith(given),
  name: ({ spec }, given) => beginsWith(spec.annotations.name, given),
  label: ({ spec }, given) => hasLabel(spec.annotations.labels, given),
} satisfies Filters<Annotated>;

/** Sorts by name in natural order: web-2 comes before web-10. Managers list by ID. */
export function sortByName<T>(objects: readonly T[], nameOf: (object: T) => string): readonly T[] {
  const compareNames = nameOrder();
  return objects.toSorted((a, b) => compareNames(nameOf(a), nameOf(b)));
}

export function sortAnnotated<T extends Annotated>(objects: readonly T[]): readonly T[] {
  return sortByName(objects, ({ spec }) => spec.annotations.name);
}
