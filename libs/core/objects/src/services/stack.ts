import type { Annotations } from '@skep/contracts';

/** The label by which what belongs to a stack is known, as in Docker Swarm. */
export const STACK_LABEL = 'com.docker.stack.namespace';

export function stackOfSpec({ annotations }: { readonly annotations: Annotations }): string | undefined {
  return annotations.labels[STACK_LABEL];
}

/** Whether the managers accept this name in a user's stacks and in a stack's history. */
export function isStackName(name: string): boolean {
  return /^[a-z0-9][\w-]{0,62}$/i.test(name);
}

/** On every version of a secret or config but the first: the name that the Compose file gives it. */
export const VERSION_OF_LABEL = 'com.skep.version-of';
