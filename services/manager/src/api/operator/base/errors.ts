import { assertNever } from '@skep/base';
import { LogStoreError, RpcError } from '@skep/ports';
import { describeProblems, type SpecProblem } from '@skep/objects';
import type { ApplyOutcome } from '@skep/store';
import { type ManagerMember, ReplicationError } from '../../../state/replicated-store.ts';

/** The RpcError for a proposal or a read that Raft could not complete, with the original error as its cause. */
export function fromReplicationError(error: ReplicationError): RpcError {
  const options = { cause: error };
  switch (error.code) {
    case 'not-leader':
      return new RpcError('unavailable', error.message, { ...options, notLeader: true });
    case 'stopped':
      return new RpcError('unavailable', error.message, options);
    case 'no-quorum':
      return new RpcError('unavailable', withMissing(error.message, error.missing), options);
    case 'overloaded':
      return new RpcError('resource-exhausted', error.message, options);
    case 'too-large':
      return new RpcError('invalid-argument', error.message, options);
    case 'outcome-unknown':
      // Not unavailable: clients repeat such calls on their own, and this one may have been done.
      return new RpcError(
        'unknown',
        withMissing(`${error.message} The change may still be applied. Check before you repeat it.`, error.missing),
        options,
      );
    default:
      return assertNever(error.code, 'replication error');
  }
}

/** Turns what a handler may throw into what its caller sees. Undefined for an error that is only to be logged. */
export function toRpcError(error: unknown): RpcError | undefined {
  if (error instanceof RpcError) return error;
  // A fault of this machine's disk or tools is reported to the caller, not only logged.
  if (error instanceof LogStoreError) return new RpcError('failed-precondition', error.message, { cause: error });
  return error instanceof ReplicationError ? fromReplicationError(error) : undefined;
}

/** True if nothing was done because the manager that was asked does not lead. The call can be sent to the leader. */
export function isNotLeader(error: unknown): boolean {
  return toRpcError(error)?.notLeader === true;
}

/** The message, with the members that do not answer. */
export function withMissing(message: string, missing: readonly ManagerMember[]): string {
  if (missing.length === 0) return message;
  const names = missing.map((member) => `${member.nodeId} (${member.address})`).join(', ');
  return `${message} Unreachable managers: ${names}.`;
}

/** The status for a transaction that was refused when it was applied. */
export function fromRefusal(outcome: Exclude<ApplyOutcome, { kind: 'applied' }>): RpcError {
  if (outcome.kind === 'name-taken') {
    return new RpcError(
      'already-exists',
      `The name "${outcome.name}" is already used by ${outcome.objectKind} ${outcome.holderId}. Choose another name.`,
    );
  }
  const { objectKind, id, found } = outcome;
  if (found === 0) return new RpcError('not-found', `The ${objectKind} ${id} no longer exists.`);
  return new RpcError(
    'aborted',
    `The ${objectKind} ${id} is changing too often to be written. Nothing was changed. Try again.`,
  );
}

/** The error for an object that has changed since the caller read it. */
export function versionMismatch(conflict: {
  readonly objectKind: string;
  readonly id: string;
  readonly wanted: number;
  readonly found: number;
}): RpcError {
  const { objectKind, id, wanted, found } = conflict;
  return new RpcError(
    'aborted',
    `The ${objectKind} ${id} was changed concurrently: the request has version ${wanted}, but the current version ` +
      `is ${found}. Read it again and retry.`,
  );
}

/** Throws RpcError that lists all of a spec's problems, if it has any. */
export function refuseProblems(problems: readonly SpecProblem[]): void {
  if (problems.length > 0) throw new RpcError('invalid-argument', describeProblems(problems));
}

/** Throws RpcError `permission-denied` if there is a denial. */
export function deny(denial: string | undefined): void {
  if (denial !== undefined) throw new RpcError('permission-denied', denial);
}
