import type { Runnable } from '@skep/ports';
import type { VolumeDataContext } from './volume-data-context.ts';

/** The leader's loops that move volumes. */
export function createMoveComponents(_context: VolumeDataContext): readonly Runnable[] {
  return [];
}
