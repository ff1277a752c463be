import type { ProxySettings, Route } from '@skep/contracts';
import { routesOf, tlsOf } from '@skep/objects';
import type { StoreView } from '@skep/store';

const LETS_ENCRYPT_DIRECTORY = 'https://acme-v02.api.letsencrypt.org/directory';

export function directoryOf(settings: ProxySettings | undefined): string {
  return settings?.acmeDirectory ?? LETS_ENCRYPT_DIRECTORY;
}

export function isLetsEncrypt(directory: string): boolean {
  return URL.parse(directory)?.hostname.endsWith('.letsencrypt.org') === true;
}

/** One route for each host that needs a certificate. A host's routes agree on TLS, or a retiring service yields. */
export function routesByHost(
  view: StoreView,
  isWanted = (route: Route): boolean => tlsOf(route) !== 'off',
): ReadonlyMap<string, Route> {
  const dashboard = view.cluster()?.proxy?.dashboard;
  const services = view.list('service').toSorted((a, b) => Number(b.retiring === true) - Number(a.retiring === true));
  const routes = [...services.flatMap(({ spec }) => routesOf(spec)), ...(dashboard ? [dashboard] : [])];
  return new Map(routes.filter(isWanted).map((route) => [route.host, route]));
}

/** The `origin` of the certificate that the route should have. */
export function originOf(route: Route, settings: ProxySettings | undefined): string {
  const tls = tlsOf(route);
  if (tls === 'acme') return directoryOf(settings);
  return tls === 'secret' ? [route.certificate?.source, route.key?.source].join(' ').trim() : '';
}
