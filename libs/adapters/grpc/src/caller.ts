import type { Metadata } from '@grpc/grpc-js';
import { assertNever } from '@skep/base';
import { type CallContext, type Caller, type CertificateSubject, RpcError } from '@skep/ports';

/** The OU of a node's certificate, as Swarm has it. */
export const ORGANISATIONAL_UNITS = { worker: 'swarm-worker', manager: 'swarm-manager' } as const;

const USER_UNIT = 'skep-user';

/** CN, OU and O of a certificate's subject; node:tls gives a list for a name that occurs more than once. */
export interface SubjectNames {
  readonly CN?: string | readonly string[] | undefined;
  readonly OU?: string | readonly string[] | undefined;
  readonly O?: string | readonly string[] | undefined;
}

/** The node a subject names; undefined when it is not that of a node certificate. */
export function parseSubject(subject: SubjectNames): CertificateSubject | undefined {
  const { CN: nodeId, OU: unit, O: clusterId } = subject;
  if (typeof nodeId !== 'string' || nodeId === '' || typeof clusterId !== 'string' || clusterId === '')
    return undefined;
  if (unit === ORGANISATIONAL_UNITS.manager) return { nodeId, clusterId, role: 'manager' };
  if (unit === ORGANISATIONAL_UNITS.worker) return { nodeId, clusterId, role: 'worker' };
  return undefined;
}

/** The user that a verified client certificate names; undefined when it is not a user's of this cluster. */
export function userOfCertificate(
  certificate: { readonly subject: SubjectNames; readonly fingerprint256: string },
  clusterId: string | undefined,
  address: string,
): Caller | undefined {
  const { CN: userId, OU: unit, O: organisation } = certificate.subject;
  if (unit !== USER_UNIT || typeof userId !== 'string' || clusterId === undefined || organisation !== clusterId) {
    return undefined;
  }
  return { kind: 'user', userId, fingerprint: certificate.fingerprint256.replaceAll(':', '').toLowerCase(), address };
}

const FORWARDED_CALLER = 'skep-forwarded-caller';
const FORWARDED_HOPS = 'skep-forwarded-hops';

/** How a manager names the caller of a call that it forwards. Refuses a call that was already forwarded. */
export function forwardedCallerOf(context: CallContext): string {
  if (context.forwardedBy !== undefined) {
    throw new RpcError(
      'resource-exhausted',
      `Manager ${context.forwardedBy} already forwarded this call, and the leader has changed since. Try again.`,
    );
  }
  return encodeCaller(context.caller);
}

/** The metadata with which a manager forwards a call. Refuses a call that was already forwarded. */
export function forwardingHeaders(context: CallContext): readonly (readonly [string, string])[] {
  return [
    [FORWARDED_CALLER, forwardedCallerOf(context)],
    [FORWARDED_HOPS, '1'],
  ];
}

/** The caller a request speaks for, and the manager that passed it on. */
export interface ResolvedCaller {
  readonly caller: Caller;
  readonly forwardedBy?: string;
}

/** The caller a request speaks for by its metadata. Throws RpcError when the direct caller may not do so. */
export function resolveCaller(direct: Caller, metadata: Metadata): ResolvedCaller {
  const hops = metadata.get(FORWARDED_HOPS);
  const forwarded = metadata.get(FORWARDED_CALLER);
  if (hops.length === 0 && forwarded.length === 0) return { caller: direct };
  if (hops.length > 1 || (hops.length === 1 && hops[0] !== '1')) {
    throw new RpcError('resource-exhausted', 'The call was forwarded more than once, which is not allowed.');
  }
  return resolveForwardedCaller(direct, hops.length === 1 && forwarded.length === 1 ? String(forwarded[0]) : '');
}

/** The caller for whom a manager forwards a call. Throws RpcError if `direct` is no manager, or the identity is bad. */
export function resolveForwardedCaller(direct: Caller, forwarded: string): ResolvedCaller {
  if (direct.kind !== 'certificate' || direct.role !== 'manager') {
    throw new RpcError('permission-denied', 'Only a manager of the cluster may forward a call.');
  }
  const caller = decodeCaller(forwarded);
  if (caller === undefined || (caller.kind === 'certificate' && caller.clusterId !== direct.clusterId)) {
    throw new RpcError('invalid-argument', `The caller identity forwarded by manager ${direct.nodeId} is not valid.`);
  }
  return { caller, forwardedBy: direct.nodeId };
}

function encodeCaller(caller: Caller): string {
  return [caller.kind, ...fieldsOf(caller)].map(encodeURIComponent).join(' ');
}

function fieldsOf(caller: Caller): readonly string[] {
  switch (caller.kind) {
    case 'certificate':
      return [caller.role, caller.nodeId, caller.clusterId];
    case 'user':
      return [caller.userId, caller.fingerprint, caller.address];
    case 'task':
      return [caller.taskId];
    case 'local':
      return caller.address === undefined ? [] : [caller.address];
    case 'internal':
    case 'anonymous':
      return [];
    default:
      return assertNever(caller, 'caller');
  }
}

function decodeCaller(text: string): Caller | undefined {
  const [kind, ...fields] = decodeFields(text);
  const [first = '', second = '', third = ''] = fields;
  if (fields.includes('')) return undefined;
  if (fields.length === 0 && (kind === 'local' || kind === 'anonymous' || kind === 'internal')) return { kind };
  if (fields.length === 1 && kind === 'task') return { kind, taskId: first };
  if (fields.length === 1 && kind === 'local') return { kind, address: first };
  if (fields.length !== 3) return undefined;
  if (kind === 'user') return { kind, userId: first, fingerprint: second, address: third };
  if (kind !== 'certificate' || (first !== 'worker' && first !== 'manager')) return undefined;
  return { kind, role: first, nodeId: second, clusterId: third };
}

function decodeFields(text: string): readonly string[] {
  try {
    return text.split(' ').map(decodeURIComponent);
  } catch {
    return [];
  }
}
