import type { Runnable } from '@skep/ports';
import { CopyController } from './copies/copy-controller.ts';
import { MoveRunner } from './moves/move-runner.ts';
import { runPass } from './moves/rsync-pass.ts';
import { OperationController } from './operations/operation-controller.ts';
import type { VolumeDataContext } from './volume-data-context.ts';

/** The leader's loops that move volumes, and keep track of their copies. */
export function createMoveComponents(context: VolumeDataContext): readonly Runnable[] {
  return [new OperationController(context, new MoveRunner(runPass)), new CopyController(context)];
}
