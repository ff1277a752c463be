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
  /** Unset if there are none. They outlast their order until they are removed. */
  readonly challengeRecords?: ChallengeRecords;
}

export interface ChallengeRecords {
  /** Oldest first. */
  readonly items: readonly ChallengeRecord[];
}

/** The TXT record of a DNS-01 challenge. Stored before the provider is asked, so that any later leader removes it. */
export interface ChallengeRecord {
  readonly zone: string;
  /** Without a final dot. */
  readonly name: string;
  readonly value: string;
  /** The provider and the secret with which it was published. */
  readonly provider: string;
  readonly secretId: string;
  readonly orderUrl: string;
  readonly state: ChallengeRecordState;
  /** When the state was set, or a removal last failed. */
  readonly changedAtMs: number;
  readonly failedRemovalCount: number;
  /** Why the last removal failed. */
  readonly error: string;
}

export type ChallengeRecordState =
  /** The provider may or may not have it. */
  | 'requested'
  | 'published'
  /** The zone's name servers have it, or the wait for them is over. */
  | 'ready';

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
  /** Set by RetryCertificate until the next attempt ends, which waits for no back-off or check. */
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
  /** If set, the wait ends early when the email address, trusted certificates and DNS settings have another digest. */
  readonly settingsDigest?: string;
  /** The attempt used DNS-01. */
  readonly usedDns?: boolean;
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
