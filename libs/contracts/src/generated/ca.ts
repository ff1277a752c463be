// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { NodeRole } from './types.ts';

/** Issues node certificates. */
export interface CaMethods {
  /** Returns the root certificate. Compare it with the digest in the join token before you trust anything else. */
  readonly getRootCertificate: Rpc<'one-one', GetRootCertificateRequest, GetRootCertificateResponse>;
  /**
   * Signs a certificate for a new node (with a token), or renews the caller's own. Forwarded to the leader.
   * INVALID_ARGUMENT if neither the token nor the caller's certificate is valid.
   */
  readonly issueNodeCertificate: Rpc<'one-one', IssueNodeCertificateRequest, IssueNodeCertificateResponse>;
}

export type GetRootCertificateRequest = Readonly<Record<never, never>>;

export interface GetRootCertificateResponse {
  /** PEM. */
  readonly certificate: string;
}

export interface IssueNodeCertificateRequest {
  /** PKCS #10 in PEM. Only its public key is used. */
  readonly certificateRequest: string;
  /** SWMTKN-1-…; empty for a renewal. */
  readonly token: string;
  /** The machine's host name. For a node without a worker, this is its only description. */
  readonly hostname: string;
}

export interface IssueNodeCertificateResponse {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: NodeRole;
  /** PEM. */
  readonly certificate: string;
  /** PEM. */
  readonly rootCertificate: string;
  /** host:port of every manager. */
  readonly managerAddresses: readonly string[];
}
