import type { CertificateStatus, RouteStatus } from '@skep/contracts';
import { READ } from '@skep/deploy/control';
import { ROUTE_DEFAULTS, routeNameOf, timeoutNotes, tlsOf } from '@skep/objects';
import type { Command } from 'commander';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { describeAge, describeComing } from '../../output/formatting/age.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../../output/formatting/format.ts';
import { addListFlags, beginsWith, readFilters } from '../../output/formatting/selection.ts';
import { failureListing } from '../../output/services/traffic-listing.ts';

const FILTERS = {
  host: ({ route }: RouteStatus, given: string): boolean => beginsWith(route.host, given),
  service: ({ serviceName }: RouteStatus, given: string): boolean => serviceName === given,
  stack: ({ stack }: RouteStatus, given: string): boolean => stack === given,
};

const ERRORS_HELP = `
Requests with the same method, path, status and task share a row. In a flood of errors, COUNT covers only some.
The leader keeps them in memory for up to a day, so a new leader starts with none.`;

/** `swarmctl route …` */
export function addRoute(program: Command, terminal: Terminal): void {
  const parent = program
    .command('route')
    .description("Show services' domain names and failed requests, and retry certificates");
  for (const add of [addLs, addErrors, addRetry]) addHostFlag(add(parent, terminal));
}

function addLs(parent: Command, terminal: Terminal): Command {
  const command = parent.command('ls').alias('list').description('List routes with their backends and certificates');
  addListFlags(command, FILTERS);
  return command.action(async (flags: ListFlags) => {
    checkListFormat(flags);
    const isSelected = readFilters(flags, FILTERS);
    const answer = await withConnection(addressFor(command, terminal), ({ proxy }) => proxy.listRoutes({}, READ));
    const routes = answer.routes.filter(isSelected);
    printListing(terminal.out, flags, {
      header: ['ROUTE', 'TARGET', 'BACKENDS', 'TLS', 'CERTIFICATE'],
      rows: routes.map((status) => [
        routeNameOf(status.route),
        describeTarget(status),
        status.route.redirectTo === undefined ? `${status.healthyBackends}/${status.desiredBackends}` : '',
        tlsOf(status.route),
        describeCertificate(status.certificate, terminal.now()),
      ]),
      objects: routes,
      ids: routes.map(({ route }) => routeNameOf(route)),
    });
    for (const stack of new Set(routes.filter(({ maintenance }) => maintenance).map((status) => status.stack))) {
      warn(terminal, `Stack ${stack} is in maintenance, so its routes answer 503.`);
    }
    if (!answer.proxyEnabled && routes.length > 0) {
      warn(terminal, 'The proxy is disabled, so no route is served. Run "swarmctl proxy enable".');
    }
  });
}

function addErrors(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('errors')
    .description('List the latest requests that were answered with 5xx')
    .argument('[host]', 'Only the requests for this host')
    .option('--format <format>', LIST_FORMATS)
    .addHelpText('after', ERRORS_HELP);
  return command.action(async (host: string | undefined, flags: ListFlags) => {
    checkListFormat(flags);
    const { requests, warnings } = await withConnection(addressFor(command, terminal), ({ traffic }) =>
      traffic.listFailedRequests({ services: [], ...(host !== undefined && { host }) }, READ),
    );
    printListing(terminal.out, flags, failureListing(requests, terminal.now()));
    for (const warning of [...timeoutNotes(requests), ...warnings]) warn(terminal, warning);
  });
}

function addRetry(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('retry')
    .description("Order a host's certificate again now, within the ACME authority's limits")
    .argument('<host>', 'Host of a route with tls=acme');
  return command.action(async (name: string) => {
    const { wasOrdering } = await withConnection(addressFor(command, terminal), ({ proxy }) =>
      proxy.retryCertificate({ name }, READ),
    );
    const state = wasOrdering ? `An order for ${name} is already in progress` : `Ordering a certificate for ${name}`;
    printLine(terminal.out, `${state}. See "swarmctl route ls" for the result.`);
  });
}

function describeTarget({ route, serviceName }: RouteStatus): string {
  if (route.redirectTo !== undefined) return `redirect to ${route.redirectTo}`;
  return serviceName === '' ? '(dashboard)' : `${serviceName}:${route.port ?? ROUTE_DEFAULTS.port}`;
}

function describeCertificate({ state, expiresAtMs = 0, error, retryAtMs }: CertificateStatus, nowMs: number): string {
  const summary = {
    none: '',
    pending: 'Pending',
    valid: `Expires ${describeComing(expiresAtMs, nowMs)}`,
    expired: `Expired ${describeAge(expiresAtMs, nowMs)}`,
  }[state];
  if (error === '') return summary;
  return `${summary}${retryAtMs === undefined ? '' : `, next try ${describeComing(retryAtMs, nowMs)}`}: ${error}`;
}
