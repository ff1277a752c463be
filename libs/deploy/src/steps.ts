import type { FileKind } from '@skep/objects';

export type ObjectKind = 'service' | 'network' | 'volume' | FileKind;
export type Action = 'created' | 'updated' | 'unchanged';

/** Something that has just happened. The summary counts services, and is also reported if one of them fails. */
export type Step =
  | { readonly kind: ObjectKind; readonly name: string; readonly action: Action | 'retiring' | 'removed' }
  | { readonly kind: 'maintenance'; readonly name: string; readonly action: 'removed' }
  | { readonly kind: 'summary'; readonly counts: Readonly<Record<Action, number>> }
  | { readonly kind: 'warning'; readonly message: string };

export type OnStep = (step: Step) => void;
