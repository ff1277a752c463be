import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { splitBundle } from '@skep/adapter-x509';
import { messageOf } from '@skep/base';
import type { IssuedCertificate } from '@skep/contracts';

const CHAIN_LENGTH_MAX = 10;
const RSA_BITS_MIN = 2048;
const CURVES: readonly unknown[] = ['prime256v1', 'secp384r1', 'secp521r1'];
/** The clock of whoever has just issued the certificate may be ahead by this much. */
const CLOCK_SKEW_MS_MAX = 5 * 60_000;

export interface CertificatePair {
  readonly host: string;
  readonly certificatePem: string;
  /** May hold certificates too. */
  readonly keyPem: string;
}

export type ServablePair = Pick<IssuedCertificate, 'chainPem' | 'keyPem' | 'notBeforeMs' | 'notAfterMs'>;

/** A problem is a clause in lower case, with the remedy. It never quotes the texts, which are secrets. */
type Parsed = ServablePair | { readonly problem: string };

/** Why the proxy cannot serve the host with this pair. Undefined if it can. */
export function findCertificateProblem(given: CertificatePair & { readonly nowMs: number }): string | undefined {
  const parsed = parseCurrentPair(given, given.nowMs);
  return 'problem' in parsed ? parsed.problem : undefined;
}

export function parseCurrentPair(pair: CertificatePair, nowMs: number): Parsed {
  const parsed = parsePair(pair);
  if ('problem' in parsed) return parsed;
  if (parsed.notAfterMs <= nowMs) {
    return { problem: `the certificate expired at ${new Date(parsed.notAfterMs).toISOString()}; use a current one` };
  }
  if (parsed.notBeforeMs > nowMs + CLOCK_SKEW_MS_MAX) {
    const start = new Date(parsed.notBeforeMs).toISOString();
    return { problem: `the certificate is not valid before ${start}; use a current one` };
  }
  return parsed;
}

/** Encodes the chain and the key anew, so that nothing else in the texts reaches the proxy. Ignores the time. */
export function parsePair({ host, certificatePem, keyPem }: CertificatePair): Parsed {
  const blocks = splitBundle(certificatePem);
  if (blocks.length > CHAIN_LENGTH_MAX) {
    return { problem: `the chain has more than ${CHAIN_LENGTH_MAX} certificates; keep the host's and its issuers'` };
  }
  const chain = attempt(() => blocks.map((block) => new X509Certificate(block))) ?? [];
  const [leaf] = chain;
  if (leaf === undefined || blocks.length !== certificatePem.split('-----BEGIN CERTIFICATE-----').length - 1) {
    return { problem: 'the certificate is not readable; it must be in PEM, starting with "BEGIN CERTIFICATE"' };
  }
  const key = attempt(() => createPrivateKey(keyPem));
  if (key === undefined) return { problem: describeUnreadableKey(keyPem) };
  const problem = findKeyProblem(leaf, key) ?? findHostProblem(leaf, host);
  if (problem !== undefined) return { problem };
  const pair = {
    chainPem: chain.map((certificate) => certificate.toString()).join(''),
    keyPem: key.export({ type: 'pkcs8', format: 'pem' }).toString(),
    notBeforeMs: Date.parse(leaf.validFrom),
    notAfterMs: Date.parse(leaf.validTo),
  };
  if (Number.isNaN(pair.notAfterMs - pair.notBeforeMs)) return { problem: 'the certificate has invalid dates' };
  try {
    // HAProxy uses OpenSSL too, which also refuses weak signatures and weak keys of issuers.
    createSecureContext({ cert: pair.chainPem, key: pair.keyPem, ciphers: 'DEFAULT:@SECLEVEL=2' });
  } catch (error) {
    return { problem: `OpenSSL refuses the certificate (${messageOf(error)}); have a new one issued` };
  }
  return pair;
}

function describeUnreadableKey(keyPem: string): string {
  if (keyPem.includes('ENCRYPTED')) return 'the private key has a passphrase; remove it with "openssl pkey"';
  return "there is no readable private key; put it in PEM into the certificate's secret, or into the key's";
}

function findKeyProblem(leaf: X509Certificate, key: KeyObject): string | undefined {
  const { modulusLength = 0, namedCurve } = key.asymmetricKeyDetails ?? {};
  if (key.asymmetricKeyType === 'rsa' ? modulusLength < RSA_BITS_MIN : !CURVES.includes(namedCurve)) {
    return `the private key must be RSA with at least ${RSA_BITS_MIN} bits, or ECDSA with P-256, P-384 or P-521`;
  }
  if (attempt(() => leaf.checkPrivateKey(key)) === true) return undefined;
  return "the private key does not match the first certificate; check the key, and put the host's certificate first";
}

function findHostProblem(leaf: X509Certificate, host: string): string | undefined {
  // Only the same wildcard covers a wildcard.
  const options = { wildcards: !host.startsWith('*.'), partialWildcards: false };
  if (leaf.checkHost(host, options) !== undefined) return undefined;
  return `the certificate does not cover ${host}; use one that lists this name`;
}

function attempt<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
