import type { VolumeOperationsMethods, WatchVolumeOperationResponse } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import {
  groupIdOf,
  joinParts,
  operationsOf,
  partsOf,
  pinsOf,
  wholeOperation,
  writePins,
} from '../../../volumes/local-volumes/operations/operation-records.ts';
import { isCancellable, mustFinish } from '../../../volumes/local-volumes/operations/phases.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { CurrentIndex } from '../base/current-index.ts';
import type { StoreAccess } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { planMove } from './move-plan.ts';
import { resolvePin } from './resolve-pin.ts';

const WATCH_PERIOD_MS = 100;
const LOST_NODE = ' If its node is lost for good, remove that with "swarmctl node rm --force NODE".';

export function volumeOperationHandlers(
  access: StoreAccess,
  dependencies: ControlDependencies & VolumeDataDependencies,
): RpcHandlers<VolumeOperationsMethods> {
  const { store, clock, random, selfNodeId, guard, volumeProgress } = dependencies;
  const placements = new CurrentIndex(dependencies);
  return {
    moveVolume: async (request, context) => {
      await placements.prepare();
      const facts = { id: random.objectId(), nowMs: clock.wallTimeMs(), selfNodeId };
      return access.write(context, (view) =>
        planMove(view, request, { ...facts, principal: guard.principalOf(context), index: placements.at(view) }),
      );
    },

    watchVolumeOperation: async ({ name, operationId }, context, out) => {
      await access.read(context);
      let sent: WatchVolumeOperationResponse | undefined;
      while (!context.signal.aborted) {
        const id = sent?.operation.id ?? operationId;
        const pin = resolvePin(store.view, guard.principalOf(context), name);
        const own = operationsOf(pin).find((one) => id === '' || groupIdOf(one) === id);
        if (own === undefined) {
          const what = id === '' ? 'has not been moved, backed up or restored' : `has no operation ${id}`;
          throw new RpcError('not-found', `The volume "${name}" ${what}.`);
        }
        const parts = partsOf(store.view, own);
        const operation = joinParts(parts);
        const { awaited, ...progress } = volumeProgress.ofAll(parts.map((part) => part.id));
        const response = { operation, ...progress, ...(awaited !== '' && { awaited }) };
        if (!deepEqual(response, sent)) await out.write(response);
        if (operation.state !== 'running') return;
        if (store.leadership().role !== 'leader') throw new RpcError('unavailable', 'The leader changed. Try again.');
        sent = response;
        await clock.sleep(WATCH_PERIOD_MS, context.signal);
      }
    },

    cancelVolumeOperation: ({ name }, context) =>
      access.write(context, (view) => {
        const running = resolvePin(view, guard.principalOf(context), name).operation;
        if (running === undefined) {
          throw new RpcError('failed-precondition', `No move, backup or restore of volume "${name}" is in progress.`);
        }
        if (!isCancellable(running)) {
          const problem = `The ${running.kind} of volume "${name}" is almost done, and can no longer be cancelled.`;
          throw new RpcError('failed-precondition', `${problem} Wait for it.${mustFinish(running) ? LOST_NODE : ''}`);
        }
        const operation = { ...wholeOperation(view, running), cancelRequested: true };
        const change = writePins(pinsOf(view, operation).map((pin) => ({ ...pin, operation })));
        return { kind: 'change', change, result: () => ({ operation: joinParts(partsOf(view, operation)) }) };
      }),
  };
}
