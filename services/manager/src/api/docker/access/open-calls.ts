import { hasRole } from '@skep/access';
import { deepEqual } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { AccessGuard } from '../../operator/access.ts';
import type { DockerCall } from '../docker-call.ts';

/** Each call can hold a connection, and a tunnel to every node. "docker stats" has one for each container. */
const CALLS_PER_CALLER_MAX = 256;
/** Of all tasks together, because one operator can start any number of tasks with an API socket. */
const TASK_CALLS_MAX = 1_024;

type Guard = Pick<AccessGuard, 'onRightsChanged' | 'principalOf'>;

/**
 * Limits the calls of each caller who is not an admin. Cuts the connections of calls whose caller is removed, has
 * expired, or has other rights than when they began.
 */
export class OpenCalls {
  /** A process has a new guard each time that it becomes active in a cluster. */
  private readonly byGuard = new WeakMap<Guard, Set<DockerCall>>();
  private readonly counts = new Map<string, number>();
  private taskCallCount = 0;

  /** Returns the reason if the call is refused. */
  add(guard: Guard, call: DockerCall): string | undefined {
    const { principal, context, signal } = call;
    const calls = this.byGuard.get(guard) ?? this.follow(guard);
    const { caller } = context;
    const isTask = caller.kind === 'task';
    const key = isTask ? caller.taskId : principal.name;
    const count = this.counts.get(key) ?? 0;
    if (count >= CALLS_PER_CALLER_MAX && !hasRole(principal, 'admin')) {
      return `${principal.name} has ${count} open calls on this manager, which is the limit. End some of them.`;
    }
    if (isTask && this.taskCallCount >= TASK_CALLS_MAX) {
      return `Tasks have ${TASK_CALLS_MAX} open calls on this manager, which is the limit. Try again later.`;
    }
    if (signal.aborted) return undefined;
    calls.add(call);
    this.counts.set(key, count + 1);
    this.taskCallCount += Number(isTask);
    signal.addEventListener('abort', () => {
      calls.delete(call);
      this.taskCallCount -= Number(isTask);
      const left = (this.counts.get(key) ?? 1) - 1;
      if (left === 0) this.counts.delete(key);
      else this.counts.set(key, left);
    });
    return undefined;
  }

  private follow(guard: Guard): Set<DockerCall> {
    const calls = new Set<DockerCall>();
    this.byGuard.set(guard, calls);
    guard.onRightsChanged(async (isAffected) => {
      for (const call of calls)
        if (isAffected(call.context) && !keepsRights(guard, call)) call.request.socket.destroy();
    });
    return calls;
  }
}

function keepsRights(guard: Guard, { context, principal }: DockerCall): boolean {
  try {
    return deepEqual(guard.principalOf(context), principal);
  } catch (error) {
    if (error instanceof RpcError) return false;
    throw error;
  }
}
