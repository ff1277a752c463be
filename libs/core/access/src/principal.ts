import type { Task, UserRole } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import { labelsOf, type StoredObject, type StoreView } from '@skep/store';

/** An authenticated caller with its rights. */
export interface Principal {
  readonly name: string;
  readonly role: UserRole;
  /** Empty when the caller is not limited to stacks. */
  readonly stacks: readonly string[];
}

const RANKS: Readonly<Record<UserRole, number>> = { viewer: 0, operator: 1, admin: 2 };

export function hasRole(principal: Principal, role: UserRole): boolean {
  return RANKS[principal.role] >= RANKS[role];
}

/** Whether objects of a stack are within the caller's limits. `stack` is undefined for an object outside any stack. */
export function isInScope({ stacks }: Principal, stack: string | undefined): boolean {
  return stacks.length === 0 || (stack !== undefined && stacks.includes(stack));
}

/** The stack that an object belongs to. A task belongs to that of its service. */
export function stackOf(view: Pick<StoreView, 'get'>, stored: StoredObject): string | undefined {
  return stored.kind === 'task' ? stackOfTask(view, stored.object) : labelsOf(stored)[STACK_LABEL];
}

function stackOfTask(view: Pick<StoreView, 'get'>, task: Task): string | undefined {
  const service = view.get('service', task.serviceId);
  return (service?.spec.annotations ?? task.spec.container).labels[STACK_LABEL];
}

/** Why the caller's role does not allow an action; undefined when it does. */
export function roleDenial(
  principal: Principal,
  role: UserRole,
  action: string,
  remedy = 'Ask an admin.',
): string | undefined {
  if (hasRole(principal, role)) return undefined;
  return `${action} needs the ${role} role, and ${principal.name} is ${article(principal.role)}. ${remedy}`;
}

/** Why an object, described as in `service "web"`, is out of the caller's reach; undefined when it is not. */
export function scopeDenial(principal: Principal, stack: string | undefined, object: string): string | undefined {
  if (isInScope(principal, stack)) return undefined;
  const limit = describeLimit(principal);
  if (stack !== undefined) return `The ${object} belongs to another stack, and ${limit}. Ask an admin.`;
  const label = `${STACK_LABEL}=${principal.stacks[0] ?? ''}`;
  return `The ${object} belongs to no stack, and ${limit}. It needs the label ${label}.`;
}

/** The same for a stack itself. The answer does not depend on whether it exists. */
export function stackDenial(principal: Principal, stack: string): string | undefined {
  if (isInScope(principal, stack)) return undefined;
  return `No access to the stack "${stack}": ${describeLimit(principal)}. Ask an admin to add it.`;
}

function describeLimit({ name, stacks }: Principal): string {
  return `${name} is limited to the stack${stacks.length === 1 ? '' : 's'} ${stacks.join(', ')}`;
}

function article(role: UserRole): string {
  return role === 'viewer' ? 'a viewer' : `an ${role}`;
}
