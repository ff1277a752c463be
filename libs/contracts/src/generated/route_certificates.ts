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
  /** Unset until the host needs a certificate from an ACME authority. */
  readonly acme?: AcmeProgress;
  /** Set while no route needs the certificate. */
  readonly unusedSinceMs?: number;
}

export interface IssuedCertificate {
  readonly source: RouteTls;
  /** PEM, the host's own certificate first. */
  readonly chainPem: string;
  readonly keyPem: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** The URL of the ACME directory, or the IDs of the secrets. Empty for the cluster's own authority. */
  readonly origin: string;
  /** When the leader stored it. */
  readonly obtainedAtMs: number;
}

/** One host's dealings with one ACME authority. */
export interface AcmeProgress {
  /** The URL of the authority's directory. */
  readonly directory: string;
  /** Unset between orders. */
  readonly order?: AcmeOrder;
  /** When the orders of the last three hours began. */
  readonly orderedAtMs: readonly number[];
  /** Unset after a success. */
  readonly backoff?: AcmeBackoff;
  /** Set while the leader cannot reach the cluster under the host's name. */
  readonly failedCheck?: FailedHostCheck;
  /** What the authority advises for the issued certificate. Unset until it has been asked. */
  readonly renewal?: RenewalAdvice;
  /** Set by RetryCertificate until the next attempt ends, which waits for no back-off or check. Needs feature level 10. */
  readonly retryRequested?: boolean;
}

/** Stored before the authority is asked, so that a new leader looks for the order instead of placing another. */
export interface AcmeOrder {
  /** The key of the future certificate. */
  readonly keyPem: string;
  /** Unset until the authority has answered. */
  readonly url?: string;
}

export interface AcmeBackoff {
  readonly failedAtMs: number;
  readonly error: string;
  /** How long after the failure the authority is left alone. */
  readonly waitMs: number;
  /** Orders that the authority has refused since the last success. */
  readonly refusalCount: number;
  /** Attempts in a row that ended without a verdict on the host, such as by a network error or a rate limit. */
  readonly interruptionCount: number;
  /** If set, the wait ends early when the email address or the trusted certificates no longer have this digest. */
  readonly settingsDigest?: string;
}

export interface FailedHostCheck {
  readonly sinceMs: number;
  readonly problem: string;
}

/** ACME Renewal Information (RFC 9773). */
export interface RenewalAdvice {
  readonly askedAtMs: number;
  /** How long until the authority is asked again. */
  readonly waitMs: number;
  /** A random time in the suggested window. Unset if the authority has suggested none. */
  readonly renewAtMs?: number;
}

/** The keys with which the leader gets certificates. Never sent to a client. */
export interface ProxyKeys {
  /** The thumbprint of the ACME account's key (RFC 7638), with which proxy nodes answer HTTP-01 challenges. */
  readonly acmeThumbprint?: string;
  /** The ACME account's key. It is the same for every directory, so the thumbprint never changes. */
  readonly acmeKeyPem?: string;
  /** Unset until the first order. */
  readonly acmeAccount?: AcmeAccount;
  /** The root certificate of routes with internal TLS. It is public. */
  readonly internalCaPem?: string;
  readonly internalKeyPem?: string;
}

export interface AcmeAccount {
  readonly directory: string;
  readonly url: string;
  /** The contact address that the authority was last given. */
  readonly email: string;
}
