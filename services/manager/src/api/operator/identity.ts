import type { Principal } from '@skep/access';
import { isTerminal } from '@skep/objects';
import type { CallContext, Caller } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** The rights of a caller that the access rules admit to the operator API, or why the store refuses it. */
export function principalOf(view: StoreView, caller: Caller, nowMs: number): Principal | string {
  const name = callerNameOf(view, caller);
  switch (caller.kind) {
    case 'local':
    case 'internal':
    case 'certificate':
      return { name, role: 'admin', stacks: [] };
    case 'anonymous':
      return 'The caller has no valid certificate. Ask an admin for a bundle.';
    case 'task': {
      const task = view.get('task', caller.taskId);
      if (task === undefined || isTerminal(task.status.state)) return `The task ${caller.taskId} has ended.`;
      return { name, role: 'viewer', stacks: [] };
    }
    case 'user': {
      const user = view.get('user', caller.userId);
      if (user === undefined) return 'The user of this bundle was removed. Ask an admin for a new bundle.';
      if (user.certificateFingerprint !== caller.fingerprint) {
        return `This bundle of ${name} was replaced. Use the new one, or ask an admin for it.`;
      }
      const { role, stacks, expiresAtMs = Infinity } = user.spec;
      if (nowMs < expiresAtMs) return { name, role, stacks };
      const remedy = `An admin can extend it with "swarmctl user update ${name} --expires 90d".`;
      return `The bundle of ${name} expired at ${new Date(expiresAtMs).toISOString()}. ${remedy}`;
    }
  }
}

/** What the audit log and error messages call a caller. */
export function callerNameOf(view: StoreView, caller: Caller): string {
  switch (caller.kind) {
    case 'local':
    case 'internal':
    case 'anonymous':
      return caller.kind;
    case 'certificate':
      return `node:${caller.nodeId}`;
    case 'task':
      return `task:${view.get('task', caller.taskId)?.serviceName ?? caller.taskId}`;
    case 'user':
      return view.get('user', caller.userId)?.spec.annotations.name ?? `removed:${caller.userId}`;
  }
}

/** The caller's IP address, or `local` for a socket. For a forwarded call, that of the original caller. */
export function sourceOf({ caller, remoteAddress }: CallContext): string {
  const address = caller.kind === 'user' || caller.kind === 'local' ? (caller.address ?? 'local') : remoteAddress;
  return address
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/^::ffff:/, '');
}
