import type { AnyObject, Service, TaskSpec } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { hasRole, isInScope, type Principal, stackOf } from './principal.ts';
import { redactClusterSettings, redactServiceValues, redactTaskSpec, redactVolume } from './redaction.ts';

/** Objects are immutable, and the tasks of a service share their spec. */
const REDACTED_SERVICES = new WeakMap<Service, Service>();
const REDACTED_TASK_SPECS = new WeakMap<TaskSpec, TaskSpec>();

/**
 * An object as the caller may see it; undefined when it may not see it at all. Nodes and networks are visible to
 * everyone. So are the names of secrets, configs and volumes outside any stack, which stack files can refer to.
 */
export function computeVisible(view: StoreView, principal: Principal, any: AnyObject): AnyObject | undefined {
  if (hasRole(principal, 'admin') || any.kind === 'node' || any.kind === 'network') return any;
  if (any.kind === 'cluster') return { kind: 'cluster', object: redactClusterSettings(any.object) };
  const stack = stackOf(view, any);
  const isOwn = isInScope(principal, stack);
  if (isOwn && hasRole(principal, 'operator')) return any;
  if (!isOwn && (stack !== undefined || any.kind === 'service' || any.kind === 'task')) return undefined;
  switch (any.kind) {
    case 'service':
      return { kind: 'service', object: cached(REDACTED_SERVICES, any.object, redactServiceValues) };
    case 'task':
      return {
        kind: 'task',
        object: { ...any.object, spec: cached(REDACTED_TASK_SPECS, any.object.spec, redactTaskSpec) },
      };
    case 'config':
      return { kind: 'config', object: { ...any.object, spec: { ...any.object.spec, data: '' } } };
    case 'volume':
      return { kind: 'volume', object: redactVolume(any.object) };
    case 'secret':
      return any;
  }
}

function cached<T extends object>(cache: WeakMap<T, T>, original: T, redact: (original: T) => T): T {
  const redacted = cache.get(original) ?? redact(original);
  cache.set(original, redacted);
  return redacted;
}
