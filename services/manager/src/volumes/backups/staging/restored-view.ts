import type { StoreView } from '@skep/store';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { RESTORE_STATE } from '../../local-volumes/operations/operation-state.ts';

/** The store with the services that will run on the staged data. Those load and check it, and not the present ones. */
export function restoredViewOf({ view, operation, context }: OperationRun): StoreView {
  const number = RESTORE_STATE.read(operation).release?.number;
  return operation.stack && number !== undefined ? context.releases.viewAt(operation.stack.name, number) : view;
}
