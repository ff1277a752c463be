import type { Annotations } from '@skep/contracts';
import { toBatches } from './control/batches.ts';
import type { ObjectKind, OnStep, Step } from './steps.ts';

/** Creates or updates one object. */
export interface Write {
  readonly kind: ObjectKind;
  readonly spec: { readonly annotations: Annotations };
  /** Whether a dry run has found no change. */
  readonly isUnchanged?: boolean;
  readonly send: () => Promise<readonly Step[]>;
}

/**
 * Sends writes in order, and stops after a failure. Neighbours that are expected to change nothing go together. They
 * are not left out, because a write also stores new registry credentials, and undoes what has changed since a dry run.
 */
export async function sendWrites(writes: readonly Write[], onStep: OnStep): Promise<void> {
  const bytesOf = (write: Write): number => (write.isUnchanged === true ? JSON.stringify(write.spec).length : Infinity);
  for (const batch of toBatches(writes, bytesOf)) {
    const results = await Promise.allSettled(batch.map(({ send }) => send()));
    for (const result of results) if (result.status === 'fulfilled') for (const step of result.value) onStep(step);
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }
}
