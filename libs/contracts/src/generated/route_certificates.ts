// Generated from proto/ by `npm run contracts`. Do not edit.

import type { RouteTls } from './routes.ts';
import type { Meta } from './types.ts';

/** The certificate of one host, and the progress towards the next one. */
export interface RouteCertificate {
  /** The host, as in its routes. */
  readonly id: string;
  readonly meta: Meta;
  /** What the proxy nodes serve. Unset until there is a first certificate. */
  readonly issued?: IssuedCertificate;
  /** Why the last attempt to get a certificate failed. Empty after a success. */
  readonly error: string;
}

export interface IssuedCertificate {
  readonly source: RouteTls;
  /** PEM, the host's own certificate first. */
  readonly chainPem: string;
  readonly keyPem: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** The keys with which the leader gets certificates. Never sent to a client. */
export interface ProxyKeys {
  /** The thumbprint of the ACME account's key (RFC 7638), with which proxy nodes answer HTTP-01 challenges. */
  readonly acmeThumbprint?: string;
}
