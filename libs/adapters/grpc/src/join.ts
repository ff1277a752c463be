import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '@skep/base';
import type { CaMethods, IssueNodeCertificateResponse, JoiningMachine } from '@skep/contracts';
import { RpcError, type Signer } from '@skep/ports';
import { RpcChannel } from './channel.ts';
import {
  type ChannelCredentials,
  type NodeCredentials,
  type NodeIdentity,
  subjectOfCertificate,
} from './credentials.ts';
import { createRenewalProof } from './renewal-proof.ts';

/** Time for one manager, so that a silent one does not use up what is left for the others. */
const ATTEMPT_MS_MAX = 5_000;
const ATTEMPT_MS_MIN = 1_000;
/** Between rounds over all managers: a cluster that elects a leader answers within a few of these. */
const ROUND_PAUSE_MS = 500;

/** What a join or a renewal gives. */
export interface IssuedIdentity {
  readonly identity: NodeIdentity;
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: 'worker' | 'manager';
  /** host:port of every manager the cluster has now. */
  readonly managerAddresses: readonly string[];
  /** Absent for the default. */
  readonly reservedRange?: string;
}

/** How to read join tokens; the adapter of certificates knows. */
export interface TokenReader {
  parse(token: string): { readonly digest: string } | undefined;
  rootDigest(rootCertificatePem: string): string;
}

/**
 * Why a machine got no identity.
 * - invalid-token: the text is no token.
 * - wrong-cluster: the managers that answered belong to another cluster than the token.
 * - refused: a manager of the right cluster said no, in its own words.
 * - unreachable: no manager answered in time.
 */
export class JoinError extends Error {
  override readonly name = 'JoinError';
  readonly code: 'invalid-token' | 'wrong-cluster' | 'refused' | 'unreachable';

  constructor(code: JoinError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Options of joinCluster. */
export interface JoinOptions {
  /** host:port of any managers; tried in turn, over and over. */
  readonly managerAddresses: readonly string[];
  readonly token: string;
  /** The machine's name, for people. */
  readonly hostname?: string;
  readonly machine?: JoiningMachine;
  readonly tokens: TokenReader;
  readonly signer: Signer;
  /** For everything together. */
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
}

/**
 * Makes this machine a node of a cluster: fetches the root certificate, which only counts once its digest is the
 * token's, then has a fresh key certified over a connection checked against that root. The private key stays here.
 * Rejects with JoinError.
 */
export async function joinCluster(options: JoinOptions): Promise<IssuedIdentity> {
  const parsed = options.tokens.parse(options.token);
  if (parsed === undefined) {
    throw new JoinError('invalid-token', 'The join token is not valid. Expected the form SWMTKN-1-<digest>-<secret>.');
  }
  const { privateKeyPem, requestPem } = await options.signer.createRequest();
  return firstAnswer(options, 'Cannot join the cluster', async (address, attempt) => {
    const unverified = { kind: 'unverified' } as const;
    const { certificate: rootCertificatePem } = await withCa(address, unverified, (ca) =>
      ca.getRootCertificate({}, attempt),
    );
    if (options.tokens.rootDigest(rootCertificatePem) !== parsed.digest) {
      throw new JoinError(
        'wrong-cluster',
        `the root certificate of ${address} does not match the token, so they belong to different clusters, ` +
          'or the root was rotated after the token was printed',
      );
    }
    const response = await withCa(address, { kind: 'anonymous', rootCertificatePem }, (ca) =>
      ca.issueNodeCertificate(
        {
          certificateRequest: requestPem,
          token: options.token.trim(),
          hostname: options.hostname ?? '',
          ...(options.machine && { machine: options.machine }),
        },
        attempt,
      ),
    );
    return toIssuedIdentity(response, privateKeyPem);
  });
}

/** Options of renewCertificate. */
export interface RenewalOptions extends Omit<JoinOptions, 'token' | 'tokens' | 'hostname' | 'machine'> {
  /** The identity that asks. Not changed: the caller saves the answer, then updates. */
  readonly credentials: NodeCredentials;
}

/** Has a fresh key certified for the node that the certificate names, even an expired one. Rejects with JoinError. */
export async function renewCertificate(options: RenewalOptions): Promise<IssuedIdentity> {
  const { privateKeyPem, requestPem } = await options.signer.createRequest();
  const proof = createRenewalProof(options.credentials.identity, requestPem);
  return firstAnswer(options, 'Cannot renew the node certificate', async (address, attempt) => {
    const response = await withCa(address, options.credentials, (ca) =>
      ca.issueNodeCertificate({ certificateRequest: requestPem, token: '', hostname: '', proof }, attempt),
    );
    return toIssuedIdentity(response, privateKeyPem);
  });
}

/**
 * Asks at addresses that may be anyone's whether the cluster of these credentials is there and still has their node.
 * Resolves with host:port of every manager. Rejects with JoinError. The certificate that a manager gives as proof is
 * not kept: who holds the credentials renews them.
 */
export async function findCluster(options: RenewalOptions): Promise<readonly string[]> {
  const { credentials, signer } = options;
  const { requestPem } = await signer.createRequest();
  const proof = createRenewalProof(credentials.identity, requestPem);
  return firstAnswer(options, 'Cannot find the cluster', async (address, attempt) => {
    const roots = await withCa(address, { kind: 'unverified' }, (ca) => ca.getRootCertificate({}, attempt));
    const isTrusted = (root = ''): boolean =>
      root !== '' && credentials.identity.rootCertificatePem.includes(root.trim());
    if (!isTrusted(roots.certificate) && !isTrusted(roots.nextCertificate)) {
      const { clusterId, nodeId } = credentials.subject;
      throw new JoinError(
        'wrong-cluster',
        `the manager at ${address} belongs to another cluster; node ${nodeId} belongs to ${clusterId}`,
      );
    }
    const { managerAddresses } = await withCa(address, credentials, (ca) =>
      ca.issueNodeCertificate({ certificateRequest: requestPem, token: '', hostname: '', proof }, attempt),
    );
    return managerAddresses;
  });
}

type CaClient = ReturnType<typeof RpcChannel.prototype.client<CaMethods>>;

async function withCa<T>(
  address: string,
  credentials: ChannelCredentials,
  ask: (ca: CaClient) => Promise<T>,
): Promise<T> {
  const channel = new RpcChannel({ address, credentials, keepConnected: false });
  try {
    return await ask(channel.client<CaMethods>('Ca'));
  } finally {
    channel.close();
  }
}

function toIssuedIdentity(response: IssueNodeCertificateResponse, privateKeyPem: string): IssuedIdentity {
  const subject = subjectOfCertificate(response.certificate);
  if (
    subject.nodeId !== response.nodeId ||
    subject.clusterId !== response.clusterId ||
    subject.role !== response.role
  ) {
    throw new RpcError('internal', `The certificate issued for node ${response.nodeId} does not match the response.`);
  }
  return {
    // The answer came from a verified manager, so it may name other roots than those that verified it.
    identity: { certificatePem: response.certificate, privateKeyPem, rootCertificatePem: response.rootCertificate },
    nodeId: response.nodeId,
    clusterId: response.clusterId,
    role: response.role,
    managerAddresses: response.managerAddresses,
    ...(response.reservedRange === undefined ? {} : { reservedRange: response.reservedRange }),
  };
}

interface Attempt {
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
}

/** Asks one manager after the other, in rounds, until one answers, one refuses, or time is up. */
async function firstAnswer<T>(
  options: Pick<JoinOptions, 'managerAddresses' | 'deadlineMs' | 'signal'>,
  what: string,
  ask: (address: string, attempt: Attempt) => Promise<T>,
): Promise<T> {
  const { managerAddresses, signal } = options;
  if (managerAddresses.length === 0) throw new JoinError('unreachable', `${what}: no manager address was given.`);
  const endMs = performance.now() + options.deadlineMs;
  const share = options.deadlineMs / managerAddresses.length;
  const failures = new Map<string, unknown>();
  for (;;) {
    for (const address of managerAddresses) {
      const leftMs = endMs - performance.now();
      if (leftMs <= 0) throw finalError(what, failures, options.deadlineMs);
      const deadlineMs = Math.min(leftMs, ATTEMPT_MS_MAX, Math.max(ATTEMPT_MS_MIN, share));
      try {
        return await ask(address, { deadlineMs, ...(signal === undefined ? {} : { signal }) });
      } catch (error) {
        if (signal?.aborted) throw new JoinError('unreachable', `${what}: it was cancelled.`, { cause: error });
        if (isRefusal(error)) throw new JoinError('refused', `${what}: ${error.message}`, { cause: error });
        failures.set(address, error);
      }
    }
    // Those of another cluster will not change their mind.
    if ([...failures.values()].every((failure) => failure instanceof JoinError)) break;
    if (endMs - performance.now() <= ROUND_PAUSE_MS) break;
    await delay(ROUND_PAUSE_MS, undefined, signal === undefined ? {} : { signal }).catch(() => undefined);
  }
  throw finalError(what, failures, options.deadlineMs);
}

function isRefusal(error: unknown): error is RpcError {
  return error instanceof RpcError && !['unavailable', 'deadline-exceeded', 'resource-exhausted'].includes(error.code);
}

function finalError(what: string, failures: ReadonlyMap<string, unknown>, deadlineMs: number): JoinError {
  for (const failure of failures.values()) {
    if (failure instanceof JoinError) return new JoinError(failure.code, `${what}: ${failure.message}.`);
  }
  const reasons = [...failures].map(([address, failure]) => `${address} (${messageOf(failure)})`);
  return new JoinError('unreachable', `${what}: no manager answered within ${deadlineMs} ms: ${reasons.join('; ')}`);
}
