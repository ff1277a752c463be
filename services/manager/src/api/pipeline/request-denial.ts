import { objectDenial, type Principal, roleDenial } from '@skep/access';
import type { ConnectNetworkRequest, ListTasksRequest, SubscribeLogsRequest } from '@skep/contracts';
import type { Caller } from '@skep/ports';
import type { StoredObject, StoreView } from '@skep/store';
import type { NamedMethod } from '../forwarding.ts';
import { findObject, targetOf } from './request-target.ts';

interface Attempt {
  readonly caller: Caller;
  readonly principal: Principal;
  readonly method: NamedMethod;
  readonly request: unknown;
}

/**
 * Why a call is denied by its method and the objects that it names; undefined when it may run. What it would write is
 * checked later, and its answer is filtered.
 */
export function requestDenial(view: StoreView, { caller, principal, method, request }: Attempt): string | undefined {
  const rpc = `${method.service}.${method.name}`;
  if (method.role === 'internal') return caller.kind === 'internal' ? undefined : `Only managers may call ${rpc}.`;
  const denial = roleDenial(principal, isAboutContainer(method, request) ? 'admin' : method.role, rpc);
  if (denial !== undefined || principal.stacks.length === 0) return denial;
  const denials = scopedTargets(view, method, request).map((stored) => stored && objectDenial(view, principal, stored));
  return denials.find((text) => text !== undefined);
}

/** Only the Docker API knows a standalone container's stack and privileges, so users must go through it. */
function isAboutContainer({ name }: NamedMethod, request: unknown): boolean {
  return (name === 'connectNetwork' || name === 'disconnectNetwork') && (request as ConnectNetworkRequest).node !== '';
}

function scopedTargets(view: StoreView, method: NamedMethod, request: unknown): readonly (StoredObject | undefined)[] {
  switch (method.name) {
    case 'subscribeLogs':
    case 'watchUsage':
    case 'listTasks': {
      const { services, tasks = [] } = request as ListTasksRequest & Partial<SubscribeLogsRequest>;
      return [
        ...services.map((reference) => findObject(view, 'service', reference)),
        ...tasks.map((reference) => findObject(view, 'task', reference)),
      ];
    }
    case 'connectNetwork':
    case 'disconnectNetwork':
      return [findObject(view, 'service', (request as ConnectNetworkRequest).target)];
    default:
      return method.effect === 'write' ? [targetOf(view, method, request).stored] : [];
  }
}
