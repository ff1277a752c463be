import { createHash } from 'node:crypto';
import { mustExist } from '@skep/base';
import type { DnsSettings } from '@skep/contracts';
import { dnsZoneOf } from '@skep/objects';
import { AcmeError, type DnsLookups, type TxtRecord, timeoutSignal } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { AcmeAdapter } from '../certificate-context.ts';

/** Together they stay below the 20 s for which a client waits. */
const TEST_DEADLINE_MS = { add: 10_000, remove: 7_000 } as const;

/** Throws AcmeError if the secret is gone, which only that of former settings can be. */
export function readCredentials(view: StoreView, secretId = ''): string {
  const secret = view.get('secret', secretId);
  if (secret === undefined) throw new AcmeError("The DNS provider's secret has been removed.");
  return Buffer.from(secret.spec.data, 'base64').toString().trim();
}

/** The record for a host in one of the zones (RFC 8555, section 8.4). A CNAME counts if it leads into one, too. */
export async function locateRecord(
  lookups: DnsLookups,
  dns: DnsSettings,
  { host, keyAuthorization }: { readonly host: string; readonly keyAuthorization: string },
): Promise<TxtRecord> {
  const own = `_acme-challenge.${host.replace(/^\*\./, '')}`;
  const target = await lookups.followAliases(own);
  const name = dnsZoneOf(target, dns) === undefined ? own : target;
  const value = createHash('sha256').update(keyAuthorization).digest('base64url');
  return { zone: mustExist(dnsZoneOf(name, dns), "the host's zone"), name, value };
}

/**
 * Adds and removes a record in each zone, which alone proves the right to write. Returns the first failure. A zone's
 * test value is always the same, so that a test removes what an interrupted one has left.
 */
export async function testProvider(
  adapter: AcmeAdapter,
  dns: DnsSettings,
  credentials: string,
): Promise<string | undefined> {
  const provider = adapter.dnsProviderOf({ provider: dns.provider, credentials });
  const testZone = async (zone: string): Promise<string | undefined> => {
    const deadline = timeoutSignal(TEST_DEADLINE_MS.add);
    const record = await locateRecord(adapter.dnsLookups, dns, { host: zone, keyAuthorization: `test.${zone}` });
    const adding = await failureOf(provider.add(record, deadline));
    // A request that has failed may have had its effect.
    const removing = await failureOf(provider.remove(record, timeoutSignal(TEST_DEADLINE_MS.remove)));
    return adding ?? (removing && `${removing} The test record ${record.name} may be left in the zone.`);
  };
  return (await Promise.all(dns.zones.map(testZone))).find((failure) => failure !== undefined);
}

async function failureOf(request: Promise<void>): Promise<string | undefined> {
  try {
    await request;
    return undefined;
  } catch (error) {
    if (error instanceof AcmeError) return error.message;
    throw error;
  }
}
