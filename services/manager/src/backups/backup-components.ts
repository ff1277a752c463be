import type { Runnable } from '@skep/ports';
import type { ControlDependencies } from '../api/base/control-dependencies.ts';
import type { VolumeDataContext } from '../volume-data/volume-data-context.ts';

/** The leader's loops that back up and restore. */
export function createBackupComponents(
  _context: VolumeDataContext & Pick<ControlDependencies['raft'], 'captureState'>,
): readonly Runnable[] {
  return [];
}
