import { describeRoot } from '@skep/adapter-x509/describe-root';
import type { IssuerOf } from '@skep/docker-api';

/** The size of the cache. A list of nodes names at most two root certificates, thousands of times. */
const KNOWN_MAX = 4;
const known = new Map<string, ReturnType<IssuerOf>>();

export function issuerOf(rootPem: string): ReturnType<IssuerOf> {
  const issuer = known.get(rootPem) ?? describeRoot(rootPem);
  if (known.size >= KNOWN_MAX) known.clear();
  known.set(rootPem, issuer);
  return issuer;
}
