import { createPrivateKey } from 'node:crypto';
import { hostsOverlap } from '@skep/objects';
import { digestOf } from '../checked-plan.ts';

export const CERTIFICATE_LIST = 'certificates.list';

/** The first of the list, which HAProxy presents for a name without a certificate, and for no name. */
const FALLBACK_FILE = 'fallback.pem';
export const FALLBACK_HOST = 'no-certificate.invalid';

/** By wildcard, the hosts below it that its certificate must not serve. */
export type Exceptions = ReadonlyMap<string, readonly string[]>;

/** The list and its files. `certificates` has the chain and the key of each host. */
export function renderCertificateFiles(
  certificates: ReadonlyMap<string, string>,
  exceptions: Exceptions,
  fallback: string,
): [string, string][] {
  const entries = [...certificates.keys()].map((host) => certificateEntryOf(host, exceptions));
  return [
    [FALLBACK_FILE, fallback],
    ...[...certificates].map(([host, pem]): [string, string] => [certificateFileOf(host), pem]),
    [CERTIFICATE_LIST, `${FALLBACK_FILE} ${FALLBACK_HOST}\n${entries.join('')}`],
  ];
}

/** The name of a host's certificate file. It has a digest, because a host can be too long for a file name. */
export function certificateFileOf(host: string): string {
  return `host-${digestOf(host)}.pem`;
}

/** The certificate serves this host only, whichever other names it has. */
export function certificateEntryOf(host: string, exceptions: Exceptions): string {
  const filters = (exceptions.get(host) ?? []).map((hidden) => ` !${hidden}`);
  return `${certificateFileOf(host)} ${host}${filters.join('')}\n`;
}

/** HAProxy prefers a wildcard's ECDSA certificate to a host's own RSA one, unless the wildcard excepts the host. */
export function findExceptions(certificates: ReadonlyMap<string, string>): Exceptions {
  const hiddenBy = (wildcard: string): string[] =>
    [...certificates]
      .filter(([host, pem]) => host !== wildcard && hostsOverlap(host, wildcard) && hasRsaKey(pem))
      .map(([host]) => host);
  const wildcards = [...certificates.keys()].filter((host) => host.startsWith('*.'));
  return new Map(wildcards.map((wildcard) => [wildcard, hiddenBy(wildcard)]));
}

function hasRsaKey(pem: string): boolean {
  try {
    return createPrivateKey(pem).asymmetricKeyType !== 'ec';
  } catch {
    // HAProxy refuses an unreadable key too, so the answer does not matter.
    return false;
  }
}
