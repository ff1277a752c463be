import type { Service } from '@skep/contracts';
import type { Command } from 'commander';
import type { ListedService } from '../../client/listing.ts';
import { checkListFormat, isForTemplate, type ListFlags, printListing } from '../formatting/format.ts';
import { describeUpdate, SERVICE_HEADER, serviceRows } from './service-rows.ts';
import { addListFlags, ANNOTATED_FILTERS, type Filters, readFilters, sortByName } from '../formatting/selection.ts';
import type { Terminal } from '../../cli/terminal.ts';

/** The flags of every listing of services. */
export interface ServiceListFlags extends ListFlags {
  readonly trunc: boolean;
}

const FILTERS = {
  ...ANNOTATED_FILTERS,
  mode: ({ spec }, given) => spec.mode.kind === given,
} satisfies Filters<Service>;

export function addServiceListFlags(command: Command): void {
  addListFlags(command, FILTERS);
  command.option('--no-trunc', 'Do not truncate output');
}

/** Rejects invalid flags. Call it before making any request. */
export function checkServiceListFlags(flags: ServiceListFlags): void {
  checkListFormat(flags);
  readFilters(flags, FILTERS);
}

/** Prints services by their names. */
export function printServices(services: readonly ListedService[], flags: ServiceListFlags, terminal: Terminal): void {
  const isSelected = readFilters(flags, FILTERS);
  const listed = sortByName(
    services.filter(({ service }) => isSelected(service)),
    ({ service }) => service.spec.annotations.name,
  );
  const rows = serviceRows(listed, { wholeIds: !flags.trunc });
  const updates = listed.map(describeUpdate);
  const showsUpdates = isForTemplate(flags) || updates.some((update) => update !== '');
  printListing(terminal.out, flags, {
    header: showsUpdates ? [...SERVICE_HEADER, 'UPDATE'] : SERVICE_HEADER,
    rows: showsUpdates ? rows.map((row, index) => [...row, updates[index] ?? '']) : rows,
    objects: listed.map(({ service, status }) => ({ ...service, status })),
    ids: listed.map(({ service }) => service.id),
  });
}
