// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { NodeRole, NodeRoute } from './types.ts';

/** Issues node certificates. */
export interface CaMethods {
  /** Returns the root certificate. Compare it with the digest in the join token before you trust anything else. */
  readonly getRootCertificate: Rpc<'one-one', GetRootCertificateRequest, GetRootCertificateResponse>;
  /**
   * Signs a certificate for a new node (with a token), or renews the caller's own. Forwarded to the leader.
   * INVALID_ARGUMENT without a valid token, a valid certificate or a proof. PERMISSION_DENIED if the proof is refused.
   */
  readonly issueNodeCertificate: Rpc<'one-one', IssueNodeCertificateRequest, IssueNodeCertificateResponse>;
  /** Tells the leader that the calling manager now serves a certificate of the new root. Callers: managers. */
  readonly confirmRoot: Rpc<'one-one', ConfirmRootRequest, ConfirmRootResponse>;
}

export type GetRootCertificateRequest = Readonly<Record<never, never>>;

export interface GetRootCertificateResponse {
  /** PEM. */
  readonly certificate: string;
  /** PEM. The root that is replacing it. Unset unless a rotation is in progress. */
  readonly nextCertificate?: string;
}

export interface IssueNodeCertificateRequest {
  /** PKCS #10 in PEM. Only its public key is used. */
  readonly certificateRequest: string;
  /** SWMTKN-1-…; empty for a renewal. */
  readonly token: string;
  /** The machine's host name. For a node without a worker, this is its only description. */
  readonly hostname: string;
  /** For a renewal. Identifies the node if TLS does not, because its certificate has expired. */
  readonly proof?: RenewalProof;
  /** For a join. */
  readonly machine?: JoiningMachine;
}

/** What a machine says about itself when it joins. */
export interface JoiningMachine {
  /** Its IPv4 addresses, as /32, and its routes. The join is refused if one overlaps the cluster's reserved range. */
  readonly networks: readonly NodeRoute[];
  /**
   * A random secret that the machine keeps until it has stored its identity. A join that is repeated with the same
   * key gets the same node, unless that node is already in use.
   */
  readonly joinKey: string;
  /** The node begins with the availability pause. */
  readonly paused?: boolean;
}

/** Shows that the holder of a node certificate's key made a certificate request. */
export interface RenewalProof {
  /** PEM. */
  readonly certificate: string;
  /** ECDSA with SHA-256, in DER, of "skep-renewal", a newline and `certificate_request`. */
  readonly signature: Uint8Array;
}

export interface IssueNodeCertificateResponse {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: NodeRole;
  /** PEM, followed by the cross-signed certificates that link it to earlier roots. */
  readonly certificate: string;
  /** PEM. The roots to trust from now on; two of them early in a rotation. */
  readonly rootCertificate: string;
  /** host:port of every manager. */
  readonly managerAddresses: readonly string[];
  /** The cluster's reserved range. Unset for the default. */
  readonly reservedRange?: string;
}

export interface ConfirmRootRequest {
  /** The rotation's `digest`. The call has no effect if that rotation is not in progress. */
  readonly digest: string;
}

export type ConfirmRootResponse = Readonly<Record<never, never>>;
