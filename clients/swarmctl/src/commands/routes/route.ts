import type { CertificateStatus, RouteStatus } from '@skep/contracts';
import { READ } from '@skep/deploy/control';
import { ROUTE_DEFAULTS, routeNameOf, tlsOf } from '@skep/objects';
import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { describeAge, describeComing } from '../../output/age.ts';
import { checkListFormat, type ListFlags, printListing } from '../../output/format.ts';
import { addListFlags, beginsWith, readFilters } from '../../output/selection.ts';

const FILTERS = {
  host: ({ route }: RouteStatus, given: string): boolean => beginsWith(route.host, given),
  service: ({ serviceName }: RouteStatus, given: string): boolean => serviceName === given,
  stack: ({ stack }: RouteStatus, given: string): boolean => stack === given,
};

/** `swarmctl route …` */
export function addRoute(program: Command, terminal: Terminal): void {
  const command = program
    .command('route')
    .description("Show services' domain names")
    .command('ls')
    .alias('list')
    .description('List routes with their backends and certificates');
  addListFlags(command, FILTERS);
  addHostFlag(command);
  command.action(async (flags: ListFlags) => {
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
    if (!answer.proxyEnabled && routes.length > 0) {
      warn(terminal, 'The proxy is disabled, so no route is served. Run "swarmctl proxy enable".');
    }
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
