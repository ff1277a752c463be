import type { Runnable } from '@skep/ports';
import { CopyController } from './copies/copy-controller.ts';
import { type AskNode, MovePasses } from './moves/move-pass.ts';
import { MoveRunner } from './moves/move-runner.ts';
import { OperationController } from './operations/operation-controller.ts';
import type { VolumeDataContext } from './volume-data-context.ts';

/** The leader's loops that move volumes, and keep track of their copies. */
export function createMoveComponents(context: VolumeDataContext, ask: AskNode): readonly Runnable[] {
  return [new OperationController(context, new MoveRunner(new MovePasses(ask).run)), new CopyController(context)];
}
