import { STACK_LABEL } from '@skep/objects';
import type { NormalResource, Texts } from './stack-document.ts';
import type { Report } from './stack-report.ts';
import type { Section } from './stack-schema.ts';

/** The network of services that name none. */
export const STACK_DEFAULT_NETWORK = 'default';

/** The definitions of a file, by the names that its services use. Each has its name in the cluster. */
export type StackNames = { readonly stack: string } & Readonly<Record<Section, ReadonlyMap<string, NormalResource>>>;

/** A service's name is one DNS label. Networks are renamed too, so that deployed stacks keep theirs. */
export function withoutDots(name: string, report: Report): string {
  const label = name.replaceAll('.', '-');
  if (label !== name)
    report.warn([], `is created as ${label}, because a stack's new services and networks have no dots.`);
  return label;
}

export function withStackLabel(labels: Texts | undefined, stack: string): Texts {
  return { ...labels, [STACK_LABEL]: stack };
}
