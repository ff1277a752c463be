import { assertNever } from '@skep/base';
import { type CallContext, RpcError } from '@skep/ports';
import type { Claim } from '../../cluster/recovery/removed-nodes.ts';
import { OPERATOR_METHODS } from './methods.ts';

/**
 * Who may call an RPC. A certificate alone grants nothing: its node must be in the store with the role that the rule
 * names.
 * - anyone: also without a certificate. Where a token or a certificate matters, the handler checks it.
 * - local: whoever can open the manager's local socket.
 * - operator: the local socket, a manager, a user or a task. A manager may forward the call. The pipeline then checks
 *   the caller's role.
 * - manager: a manager. Another manager may forward the call.
 * - raft-peer: a manager, on its own connection.
 * - node: a node of any role, on its own connection.
 */
export type AccessRule = 'anyone' | 'local' | 'operator' | 'manager' | 'raft-peer' | 'node';

const OPERATOR_RULES = Object.fromEntries(
  Object.entries(OPERATOR_METHODS).map(([service, methods]) => [
    service,
    Object.fromEntries(Object.keys(methods).map((method) => [method, 'operator' as const])),
  ]),
);

/** The rule of every RPC that a manager serves, by service and method. An RPC that is not listed is refused. */
export const ACCESS_RULES: Readonly<Record<string, Readonly<Record<string, AccessRule>>>> = {
  Ca: { getRootCertificate: 'anyone', issueNodeCertificate: 'anyone', confirmRoot: 'raft-peer' },
  Health: { check: 'anyone' },
  Dispatcher: { session: 'node' },
  LogBroker: { listenSubscriptions: 'node', publishLogs: 'node' },
  TaskOutput: { watchArchiveMode: 'node', getOutputPosition: 'node', appendOutput: 'node' },
  OutputCopies: { watchOutputs: 'raft-peer', getOutput: 'raft-peer', watchSeriesEntries: 'raft-peer' },
  Tunnels: { attachTunnel: 'node' },
  TaskApi: { dialTaskApi: 'node' },
  ImageCopies: { fetchImage: 'node', fetchFiles: 'node', fetchAnonymousVolumes: 'node' },
  Raft: { deliver: 'raft-peer', sendSnapshot: 'raft-peer' },
  RaftMembership: { joinRaft: 'manager' },
  ...OPERATOR_RULES,
  LocalNode: {
    init: 'local',
    join: 'local',
    leave: 'local',
    rejoin: 'local',
    setAddress: 'local',
    getLocalStatus: 'local',
    startManager: 'local',
    unlock: 'local',
    getNodeKey: 'local',
  },
  Recovery: {
    getRecoveryStatus: 'local',
    forceNewCluster: 'local',
    rejoinCluster: 'local',
    restoreCluster: 'local',
    rotateDataKey: 'local',
  },
};

type Identity = Pick<CallContext, 'caller' | 'forwardedBy'>;

/** The rule of an RPC. Throws RpcError for one that has none. */
export function ruleOf(service: string, method: string): AccessRule {
  const rule = ACCESS_RULES[service]?.[method];
  if (rule !== undefined) return rule;
  throw new RpcError('permission-denied', `${service}.${method} has no access rule, so nobody may call it.`);
}

/** What the store must confirm for a call. Throws RpcError when no content of the store would admit the caller. */
export function claimsOf(rule: AccessRule, rpc: string, identity: Identity): readonly Claim[] {
  const { forwardedBy } = identity;
  if (forwardedBy === undefined) return callerClaims(rule, rpc, identity);
  if (rule === 'local' || rule === 'node' || rule === 'raft-peer') {
    throw new RpcError('permission-denied', `${rpc} cannot be forwarded for another caller.`);
  }
  return [{ nodeId: forwardedBy, role: 'manager' }, ...callerClaims(rule, rpc, identity)];
}

function callerClaims(rule: AccessRule, rpc: string, { caller }: Identity): readonly Claim[] {
  const denied = (need: string): RpcError => new RpcError('permission-denied', `${rpc} ${need}.`);
  const isManager = caller.kind === 'certificate' && caller.role === 'manager';
  switch (rule) {
    case 'anyone':
      return [];
    case 'local':
      if (caller.kind === 'local') return [];
      throw denied('is served only on the local socket');
    case 'operator':
      if (isManager) return [{ nodeId: caller.nodeId, role: 'manager' }];
      if (caller.kind !== 'certificate' && caller.kind !== 'anonymous') return [];
      throw denied("needs a user's bundle, a manager's certificate or a manager's local socket");
    case 'manager':
    case 'raft-peer':
      if (isManager) return [{ nodeId: caller.nodeId, role: 'manager' }];
      if (caller.kind === 'certificate') throw denied("needs a manager's certificate");
      // A member whose certificate expired while it was off would take permission-denied for its removal.
      throw new RpcError('unauthenticated', `${rpc} needs a valid manager certificate, and the caller presented none.`);
    case 'node':
      if (caller.kind === 'certificate') return [{ nodeId: caller.nodeId, role: 'worker' }];
      throw denied('needs the valid certificate of a node of this cluster');
    default:
      return assertNever(rule, 'access rule');
  }
}
