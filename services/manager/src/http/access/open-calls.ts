import { deepEqual } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { AccessGuard } from '../../api/access.ts';
import type { DockerCall } from '../docker-call.ts';

type Guard = Pick<AccessGuard, 'onRightsChanged' | 'principalOf'>;

/** Cuts the connections of calls whose caller is removed, has expired, or has other rights than when they began. */
export class OpenCalls {
  /** A process has a new guard each time that it becomes active in a cluster. */
  private readonly byGuard = new WeakMap<Guard, Set<DockerCall>>();

  add(guard: Guard, call: DockerCall): void {
    const calls = this.byGuard.get(guard) ?? this.follow(guard);
    if (call.signal.aborted) return;
    calls.add(call);
    call.signal.addEventListener('abort', () => calls.delete(call));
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
