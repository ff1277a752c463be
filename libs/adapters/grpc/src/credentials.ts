import { X509Certificate } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import {
  type ChannelCredentials as GrpcChannelCredentials,
  credentials as grpcCredentials,
  experimental,
  type ServerCredentials as GrpcServerCredentials,
} from '@grpc/grpc-js';
import { type CertificateSubject, RpcError } from '@skep/ports';
import { ORGANISATIONAL_UNITS, parseSubject, type SubjectNames } from './caller.ts';

/** A node's certificate, its key, and the root it hangs on; all PEM. The root may be a bundle during its rotation. */
export interface NodeIdentity {
  readonly rootCertificatePem: string;
  readonly certificatePem: string;
  readonly privateKeyPem: string;
}

/** The name that managers' certificates carry besides their own, and that every caller wants to see. */
export const MANAGER_SERVER_NAME = ORGANISATIONAL_UNITS.manager;

type CaListener = (update: { caCertificate: Buffer } | null) => void;
type IdentityListener = (update: { certificate: Buffer; privateKey: Buffer } | null) => void;

/**
 * The identity a process has now. Servers and channels made with it take up an update by themselves: new connections
 * show the new certificate, and channels move their new calls to a new connection; running calls are not disturbed.
 */
export class NodeCredentials {
  private current: NodeIdentity;
  private currentSubject: CertificateSubject;
  private retiredRootsPem = '';
  private readonly caListeners = new Set<CaListener>();
  private readonly identityListeners = new Set<IdentityListener>();
  private readonly updateListeners = new Set<() => void>();

  /** Throws RpcError `invalid-argument` when the certificate is not that of a node. */
  constructor(identity: NodeIdentity) {
    this.current = identity;
    this.currentSubject = subjectOfCertificate(identity.certificatePem);
  }

  get identity(): NodeIdentity {
    return this.current;
  }

  /** Node id, role and cluster id, as the certificate says. */
  get subject(): CertificateSubject {
    return this.currentSubject;
  }

  get hasRetiredRoots(): boolean {
    return this.retiredRootsPem !== '';
  }

  /** PEM of the roots under which a server completes a handshake. A node is identified only under the identity's. */
  get clientRootsPem(): string {
    return this.current.rootCertificatePem + this.retiredRootsPem;
  }

  /**
   * Takes up a renewed certificate, a changed role or a new root. Servers also accept users under the retired roots.
   * Throws like the constructor, changing nothing.
   */
  update(identity: NodeIdentity, retiredRootsPem = this.retiredRootsPem): void {
    const subject = subjectOfCertificate(identity.certificatePem);
    this.current = identity;
    this.currentSubject = subject;
    this.retiredRootsPem = retiredRootsPem;
    // The root first: a listener that saw the new certificate beside the old root would refuse itself.
    for (const listener of this.caListeners) listener({ caCertificate: this.rootBytes() });
    for (const listener of this.identityListeners) listener(this.identityBytes());
    for (const listener of this.updateListeners) listener();
  }

  /** Calls back after each update. Returns the way to end it. */
  onUpdate(listener: () => void): () => void {
    this.updateListeners.add(listener);
    return () => this.updateListeners.delete(listener);
  }

  /** The four methods that grpc-js' certificate provider consists of. */
  addCaCertificateListener(listener: CaListener): void {
    this.caListeners.add(listener);
    process.nextTick(listener, { caCertificate: this.rootBytes() });
  }

  removeCaCertificateListener(listener: CaListener): void {
    this.caListeners.delete(listener);
  }

  addIdentityCertificateListener(listener: IdentityListener): void {
    this.identityListeners.add(listener);
    process.nextTick(listener, this.identityBytes());
  }

  removeIdentityCertificateListener(listener: IdentityListener): void {
    this.identityListeners.delete(listener);
  }

  private rootBytes(): Buffer {
    return Buffer.from(this.current.rootCertificatePem);
  }

  private identityBytes(): { certificate: Buffer; privateKey: Buffer } {
    return {
      certificate: Buffer.from(this.current.certificatePem),
      privateKey: Buffer.from(this.current.privateKeyPem),
    };
  }
}

/**
 * How a channel proves who it is, and what it wants of the other end.
 * - NodeCredentials: own certificate shown; the server must be a manager of the same cluster.
 * - anonymous: none shown; the server must be a manager under this root. For a join.
 * - user: a user's certificate shown; the server must be a manager of that cluster under these roots.
 * - unverified: none shown, nothing checked. Only to fetch the root certificate, which is then compared with the token.
 */
export type ChannelCredentials =
  | NodeCredentials
  | { readonly kind: 'anonymous'; readonly rootCertificatePem: string }
  | ({ readonly kind: 'user'; readonly clusterId: string } & NodeIdentity)
  | { readonly kind: 'unverified' };

/** Credentials of a server that asks for a client certificate, does without, and believes none it can't verify. */
export function serverCredentials(credentials: NodeCredentials): GrpcServerCredentials {
  const widened = new Map<CaListener, CaListener>();
  const provider: experimental.CertificateProvider = {
    addCaCertificateListener: (listener) => {
      const withRetired = (): void => listener({ caCertificate: Buffer.from(credentials.clientRootsPem) });
      widened.set(listener, withRetired);
      credentials.addCaCertificateListener(withRetired);
    },
    removeCaCertificateListener: (listener) => {
      credentials.removeCaCertificateListener(widened.get(listener) ?? listener);
      widened.delete(listener);
    },
    addIdentityCertificateListener: (listener) => credentials.addIdentityCertificateListener(listener),
    removeIdentityCertificateListener: (listener) => credentials.removeIdentityCertificateListener(listener),
  };
  // The factory's two provider arguments are in the wrong order (1.14.7); the same object for both is right either way.
  return experimental.createCertificateProviderServerCredentials(provider, provider, false);
}

/** Credentials of a channel. */
export function channelCredentials(credentials: ChannelCredentials): GrpcChannelCredentials {
  if (credentials instanceof NodeCredentials) {
    return experimental.createCertificateProviderChannelCredentials(credentials, credentials, {
      checkServerIdentity: (_host, certificate) => checkManager(certificate, credentials.subject.clusterId),
    });
  }
  if (credentials.kind === 'user') {
    const { rootCertificatePem, privateKeyPem, certificatePem, clusterId } = credentials;
    return grpcCredentials.createSsl(
      Buffer.from(rootCertificatePem),
      Buffer.from(privateKeyPem),
      Buffer.from(certificatePem),
      { checkServerIdentity: (_host, certificate) => checkManager(certificate, clusterId) },
    );
  }
  if (credentials.kind === 'anonymous') {
    return grpcCredentials.createSsl(Buffer.from(credentials.rootCertificatePem), null, null, {
      checkServerIdentity: (_host, certificate) => checkManager(certificate, undefined),
    });
  }
  return grpcCredentials.createSsl(null, null, null, {
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
}

/**
 * The chain was checked already; this says whether the certificate is that of a manager. The address does not matter:
 * nodes are known by certificate, not by where they are.
 */
function checkManager(certificate: PeerCertificate, clusterId: string | undefined): Error | undefined {
  const subject = parseSubject(certificate.subject);
  const names = (certificate.subjectaltname ?? '').split(', ');
  if (subject?.role !== 'manager' || !names.includes(`DNS:${MANAGER_SERVER_NAME}`)) {
    return new Error('the server is not a manager: its certificate lacks the role swarm-manager');
  }
  if (clusterId !== undefined && subject.clusterId !== clusterId) {
    return new Error(`the server belongs to cluster ${subject.clusterId}, not to ${clusterId}`);
  }
  return undefined;
}

/** The node a PEM certificate names. Throws RpcError `invalid-argument` when it names none. */
export function subjectOfCertificate(certificatePem: string): CertificateSubject {
  const subject = parseSubject(parseSubjectLines(new X509Certificate(certificatePem).subject));
  if (subject !== undefined) return subject;
  throw new RpcError(
    'invalid-argument',
    'This is not a node certificate: its subject must have CN (node ID), O (cluster ID) and OU (swarm-worker or ' +
      'swarm-manager).',
  );
}

function parseSubjectLines(subject: string): SubjectNames {
  return Object.fromEntries(
    subject.split('\n').map((line) => {
      const at = line.indexOf('=');
      return [line.slice(0, at), line.slice(at + 1)];
    }),
  );
}
