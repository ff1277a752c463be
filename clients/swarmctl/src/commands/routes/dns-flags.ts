import type { DnsSettings } from '@skep/contracts';
import { CliError } from '../../cli/cli-error.ts';
import type { FlagReader } from '../../spec/flag-reader.ts';

/** The stored settings with the --dns-* flags applied. Undefined without such flags, and without zones for "off". */
export function readDnsFlags(flags: FlagReader, stored: DnsSettings | undefined): DnsSettings | undefined {
  const [listed, provider, source] = [flags.list('dns-zone'), flags.text('dns-provider'), flags.text('dns-secret')];
  if (listed.length === 0 && (provider ?? source) === undefined) return undefined;
  if ([...listed, provider ?? '', source ?? ''].every((value) => value === '') && listed.length > 0) {
    return { zones: [], provider: '' };
  }
  const named = listed.filter(Boolean).map((zone) => zone.toLowerCase().replace(/\.$/, ''));
  const dns = {
    zones: listed.length > 0 ? named : (stored?.zones ?? []),
    provider: provider ?? stored?.provider ?? '',
  };
  // One provider's credentials are never sent to another unasked.
  const kept = dns.provider === stored?.provider ? stored.secret?.source : undefined;
  const secret = { source: source ?? kept ?? '', name: '' };
  const missing = [
    dns.zones.length === 0 && '--dns-zone',
    dns.provider === '' && '--dns-provider',
    secret.source === '' && '--dns-secret',
  ].filter((flag) => flag !== false);
  if (missing.length === 0) return { ...dns, secret };
  throw new CliError('usage', `DNS-01 needs ${missing.join(' and ')}. To turn it off, give only --dns-zone ''.`);
}
