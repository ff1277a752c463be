// Which stack a name belongs to. A stack's objects are called `STACK_NAME`.
import { STACK_LABEL } from '@skep/objects';
import { labelsOf, type StoredObject, type StoreView } from '@skep/store';
import { cached } from './cached.ts';
import { isInScope, type Principal, stackOf } from './principal.ts';

const KINDS = ['service', 'network', 'secret', 'config', 'volume', 'pin', 'container', 'user'] as const;
/** A longer prefix is not looked up, because a name of many underscores would take quadratic time. */
const STACK_LENGTH_MAX = 255;
const MENTION = /\b(service|network|secret|config|volume|container|task) ("?)(\w[\w.-]*\w)\2/g;

const STACKS = new WeakMap<object, ReadonlySet<string>>();

/** The stacks that have an object or a user, in lower case: the store compares names without regard to case. */
function knownStacks(view: StoreView): readonly ReadonlySet<string>[] {
  return KINDS.map((kind) => {
    const objects = view.list(kind);
    return cached(STACKS, objects, () => {
      const stacks = objects.flatMap((object) => {
        const stored = { kind, object } as StoredObject;
        return stored.kind === 'user' ? stored.object.spec.stacks : (labelsOf(stored)[STACK_LABEL] ?? []);
      });
      return new Set(stacks.map((stack) => stack.toLowerCase()));
    });
  });
}

/** Whose name this is, by the longest stack that it starts with. Undefined if it starts with none. */
export function holderOfName(view: StoreView, { stacks }: Principal, name: string): 'own' | 'other' | undefined {
  const known = knownStacks(view);
  for (let end = name.lastIndexOf('_', STACK_LENGTH_MAX); end > 0; end = name.lastIndexOf('_', end - 1)) {
    const stack = name.slice(0, end);
    if (stacks.includes(stack)) return 'own';
    if (known.some((set) => set.has(stack.toLowerCase()))) return 'other';
  }
  return undefined;
}

/** Whether a name that starts with this text could be that of another stack. */
export function mayStartOtherName(view: StoreView, principal: Principal, start: string): boolean {
  const own = principal.stacks.map((stack) => stack.toLowerCase());
  const isLonger = (stack: string): boolean => stack.startsWith(start.toLowerCase()) && !own.includes(stack);
  return holderOfName(view, principal, start) !== 'own' || knownStacks(view).some((set) => [...set].some(isLonger));
}

/** Why the caller may not give a name to a new object, or to a service on a network; undefined when it may. */
export function nameDenial(view: StoreView, principal: Principal, name: string): string | undefined {
  if (principal.stacks.length === 0 || holderOfName(view, principal, name) !== 'other') return undefined;
  const limit = `${principal.name} is limited to ${principal.stacks.join(', ')}`;
  return `The name "${name}" belongs to another stack, and ${limit}. Choose another name.`;
}

/** A message without the names of other stacks' objects, as in `already published by service "blog_web"`. */
export function hideOtherNames(view: StoreView, principal: Principal, text: string): string {
  if (principal.stacks.length === 0) return text;
  return text.replace(MENTION, (mention, kind: string, _quote, name: string) => {
    const object = view.byName('service', name.replace(/\..*/, ''));
    const isService = (kind === 'service' || kind === 'task') && object !== undefined;
    const isOther = isService
      ? !isInScope(principal, stackOf(view, { kind: 'service', object }))
      : holderOfName(view, principal, name) === 'other';
    return isOther ? `${kind} <of another stack>` : mention;
  });
}
