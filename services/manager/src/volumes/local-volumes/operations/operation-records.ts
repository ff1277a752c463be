import { compareText, mustExist } from '@skep/base';
import type { VolumeOperation, VolumePin } from '@skep/contracts';
import { type Change, type StoreView, writeOf } from '@skep/store';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import { kindOf, type OperationKind, type Phase } from './phases.ts';
import type { EncodedState } from './state-codec.ts';

/** Ended operations that a pin keeps. */
export const OPERATION_HISTORY_MAX = 10;
const ERROR_LENGTH_MAX = 2_000;

export interface OperationRequest {
  readonly id: string;
  readonly kind: OperationKind;
  readonly nowMs: number;
  readonly targetNodeId?: string;
  readonly parameters?: EncodedState;
}

export type OperationResult = Pick<VolumeOperation, 'state' | 'error' | 'needsCleanup' | 'unhealthy' | 'quoted'>;

/** A new operation on pins of one node, and the change that starts it. A pin of version 0 is created. */
export function startOperation(
  pins: readonly VolumePin[],
  { id, kind, nowMs, targetNodeId = '', parameters }: OperationRequest,
): { readonly operation: VolumeOperation; readonly change: Change } {
  const operation: VolumeOperation = {
    id,
    ...(kind === 'verification' ? { kind: 'backup', verifies: true } : { kind }),
    state: 'running',
    phase: 'waiting' satisfies Phase,
    volumes: pins.map((pin) => pin.id).sort(compareText),
    sourceNodeId: mustExist(pins[0], "an operation's pin").nodeId,
    targetNodeId,
    stopsUsers: false,
    startedAtMs: nowMs,
    endedAtMs: 0,
    error: '',
    notes: [],
    parameters: parameters ?? {},
    cancelRequested: false,
    stoppedContainerIds: [],
    needsCleanup: false,
  };
  return { operation, change: writePins(pins.map((pin) => ({ ...pin, operation }))) };
}

/** Why no operation can start on a volume now; undefined if one can. */
export function busyRefusal({ id, operation, doubt }: VolumePin): string | undefined {
  if (operation !== undefined) {
    const remedy = `Wait for it, or run "swarmctl volume cancel ${id}".`;
    return `A ${kindOf(operation)} of volume "${id}" is in progress. ${remedy}`;
  }
  if (doubt === undefined) return undefined;
  const remedy = doubt.conflict || 'Try again in a minute, when the nodes have reported their copies.';
  return `The volume "${id}" may have changed its node since the cluster's state was saved. ${remedy}`;
}

/** The refusal for the first busy volume of a set. */
export function firstBusyRefusal(pins: readonly VolumePin[]): string | undefined {
  return pins.map(busyRefusal).find((refusal) => refusal !== undefined);
}

/** Where the volume's data is, or is going. */
export function destinationOf({ nodeId, operation }: VolumePin): string {
  return (operation?.verifies === true ? '' : operation?.targetNodeId) || nodeId;
}

/** The pins that have the operation in progress. */
export function pinsOf(view: StoreView, { id, volumes }: VolumeOperation): readonly VolumePin[] {
  return volumes.flatMap((name) => view.get('pin', name) ?? []).filter((pin) => pin.operation?.id === id);
}

/** The pin's operation in progress and its ended ones, newest first. */
export function operationsOf(pin: VolumePin | undefined): readonly VolumeOperation[] {
  return [...(pin?.operation === undefined ? [] : [pin.operation]), ...(pin?.history?.items ?? [])];
}

export function writePins(pins: readonly VolumePin[]): Change {
  return joinChanges(pins.map((pin) => writeOf('pin', pin)));
}

/** The pin with its operation moved to the history. A full history drops its oldest entry that needs no cleanup. */
export function withEndedOperation(pin: VolumePin, result: OperationResult, nowMs: number): VolumePin {
  const { operation, ...rest } = pin;
  const error = result.error.slice(0, ERROR_LENGTH_MAX);
  const ended = { ...mustExist(operation, 'an operation'), ...result, error, stopsUsers: false, endedAtMs: nowMs };
  const earlier = pin.history?.items ?? [];
  const dropped = earlier.findLastIndex(({ needsCleanup }) => !needsCleanup);
  const kept = earlier.length < OPERATION_HISTORY_MAX ? earlier : earlier.toSpliced(dropped, 1);
  return { ...rest, history: { items: [ended, ...kept] } };
}

/** Marks an ended operation as cleaned up. */
export function withCleanedOperation(pin: VolumePin, operationId: string): VolumePin {
  const items = (pin.history?.items ?? []).map((one) =>
    one.id === operationId ? { ...one, needsCleanup: false, stoppedContainerIds: [] } : one,
  );
  return { ...pin, history: { items } };
}
