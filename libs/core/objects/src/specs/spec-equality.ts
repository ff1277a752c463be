import type { PortConfig, ServiceSpec, TaskSpec } from '@skep/contracts';
import { resolvePort } from './defaults.ts';
import { normaliseTaskSpec } from './normalise.ts';

/**
 * Structural equality of plain data (numbers, strings, booleans, arrays, objects, null). A property that is undefined
 * counts as absent; the order of properties does not matter, that of array items does.
 */
export function deepEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a)) {
    return Array.isArray(b) && a.length === b.length && a.every((item, index) => deepEqual(item, b[index]));
  }
  if (Array.isArray(b)) return false;
  return holdsAllOf(a, b) && holdsAllOf(b, a, false);
}

/** Every present property of `b` is in `a`, and equal when `values` says to look. */
function holdsAllOf(a: object, b: object, values = true): boolean {
  const left = a as Readonly<Record<string, unknown>>;
  const right = b as Readonly<Record<string, unknown>>;
  for (const key of Object.keys(right)) {
    if (right[key] === undefined) continue;
    const own = Object.hasOwn(left, key) ? left[key] : undefined;
    if (own === undefined || (values && !deepEqual(own, right[key]))) return false;
  }
  return true;
}

/**
 * True when both give the same marching orders, so that a task made from one need not be replaced for the other. A
 * default that is written out equals one that was left out.
 */
export function sameTaskSpec(a: TaskSpec, b: TaskSpec): boolean {
  return deepEqual(a, b) || deepEqual(normaliseTaskSpec(a), normaliseTaskSpec(b));
}

/** True when both describe the same work, wherever it is to be done. */
export function sameApartFromPlacement(a: TaskSpec, b: TaskSpec): boolean {
  return sameTaskSpec(withoutPlacement(a), withoutPlacement(b));
}

function withoutPlacement({ placement: _, ...spec }: TaskSpec): TaskSpec {
  return spec;
}

/**
 * True when tasks made from `before` serve `after` as well: same task spec, and the same ports bound on the task's own
 * node, which a running container cannot change. Ports of the routing mesh may change under a running task.
 */
export function sameTasksServe(before: ServiceSpec, after: ServiceSpec): boolean {
  return sameTaskSpec(before.task, after.task) && deepEqual(hostPorts(before), hostPorts(after));
}

/** Whether a task with these ports binds on its node what the service asks for. */
export function bindsHostPorts(bound: readonly PortConfig[], spec: ServiceSpec): boolean {
  return deepEqual(hostPorts(spec), bound.map(resolvePort).filter(isHostPort));
}

/** Whether tasks of the service bind ports on their own nodes, so that a node has room for one of them only. */
export function hasHostPorts(spec: ServiceSpec): boolean {
  return hostPorts(spec).length > 0;
}

function hostPorts(spec: ServiceSpec): readonly PortConfig[] {
  return (spec.endpoint?.ports ?? []).map(resolvePort).filter(isHostPort);
}

function isHostPort(port: PortConfig): boolean {
  return port.publishMode === 'host';
}
