// The proxy's settings for DNS-01, from what a client sent to what is stored.
import type { DnsSettings, ProxySettings, Secret } from '@skep/contracts';
import { isDnsSecret, lacksDnsZone, secretsOfRoute, STACK_LABEL } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { type StoreView, userOfFile } from '@skep/store';
import { readCredentials } from '../../../routes/dns/dns-provider.ts';
import { routesByHost } from '../../../routes/wanted-certificates.ts';
import { userOfSecret } from '../files/secret-users.ts';
import { findObject } from '../pipeline/request-target.ts';

/** The settings with the provider's secret by ID and name. Throws RpcError if it cannot be used. */
export function withKnownDnsSecret(view: StoreView, settings: ProxySettings): ProxySettings {
  const { dns } = settings;
  if (dns === undefined) return settings;
  const secret = view.get('secret', findObject(view, 'secret', dns.secret?.source ?? '')?.object.id ?? '');
  if (secret === undefined) {
    // The name is not quoted, because it may be the token itself.
    const remedy = 'Store the credentials with "swarmctl secret create", and give its name to --dns-secret.';
    throw new RpcError('invalid-argument', `dns.secret: there is no such secret. ${remedy}`);
  }
  const { name } = secret.spec.annotations;
  const problem = findExposure(view, secret, settings) ?? findFormatProblem(dns, readCredentials(view, secret.id));
  if (problem !== undefined) throw new RpcError('invalid-argument', `dns.secret: the secret "${name}" ${problem}`);
  return { ...settings, dns: { ...dns, zones: [...new Set(dns.zones)], secret: { source: secret.id, name } } };
}

function findExposure(view: StoreView, { id, spec }: Secret, { dashboard }: ProxySettings): string | undefined {
  if (isDnsSecret(view.cluster(), id)) return undefined;
  if (spec.templateDriver !== undefined) return 'is a template, which only a task can render. Use a plain secret.';
  const remedy = 'Create a secret for the DNS provider alone.';
  const stack = spec.annotations.labels[STACK_LABEL];
  if (stack !== undefined) return `belongs to the stack ${stack}. ${remedy}`;
  const user = userOfSecret(view, id);
  if (user !== undefined) return `is used by ${user}, where others can read it. ${remedy}`;
  const isOnDashboard = dashboard !== undefined && secretsOfRoute(dashboard).some(({ source }) => source === id);
  const isUsed = isOnDashboard || userOfFile(view, 'secret', id) !== undefined;
  return isUsed ? `is used by a route, the archive or backups. ${remedy}` : undefined;
}

function findFormatProblem({ provider }: DnsSettings, credentials: string): string | undefined {
  if (provider === 'cloudflare')
    return /^[!-~]{1,1000}$/.test(credentials) ? undefined : 'must hold only an API token, in UTF-8.';
  return /^[^:\n]{1,1000}:.{1,1000}$/.test(credentials)
    ? undefined
    : 'must hold one line of the form USER:PASSWORD, in UTF-8.';
}

/** Whether the settings have a provider, a secret or a zone that the tested ones lack. */
export function needsTest({ provider, secret, zones }: DnsSettings, tested: DnsSettings | undefined): boolean {
  if (provider !== tested?.provider || secret?.source !== tested.secret?.source) return true;
  return zones.some((zone) => !tested.zones.includes(zone));
}

export function dnsWarningsOf(view: StoreView, { dns }: ProxySettings): readonly string[] {
  const before = view.cluster()?.proxy?.dns;
  const orphans = routesByHost(view, (route) => lacksDnsZone(route, dns) && !lacksDnsZone(route, before));
  const warnings = [...orphans.keys()].map(
    (host) => `No DNS zone contains ${host}, so its certificate is not renewed. Give the route another certificate.`,
  );
  if (dns?.provider.startsWith('http:') === true && dns.provider !== before?.provider) {
    warnings.push("The DNS provider's password is sent unencrypted. Use https:// unless you trust the network.");
  }
  if (before?.secret !== undefined && before.secret.source !== dns?.secret?.source) {
    const { name } = before.secret;
    warnings.push(`Services can now mount the secret "${name}". Remove it with "swarmctl secret rm ${name}".`);
  }
  return warnings;
}
