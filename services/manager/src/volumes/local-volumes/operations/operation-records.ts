import { compareText, mustExist } from '@skep/base';
import type { StackOperation, VolumeOperation, VolumePin } from '@skep/contracts';
import { isSummary } from '@skep/orchestration';
import { type Change, type StoreView, writeOf } from '@skep/store';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import { kindOf, type OperationKind, type Phase, rankOf } from './phases.ts';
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
  readonly stack?: StackOperation | undefined;
}

export type OperationResult = Pick<VolumeOperation, 'state' | 'error' | 'needsCleanup' | 'unhealthy' | 'quoted'>;

/** A new operation on pins of one node, and the change that starts it. A pin of version 0 is created. */
export function startOperation(
  pins: readonly VolumePin[],
  { id, kind, nowMs, targetNodeId = '', parameters, stack }: OperationRequest,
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
    ...(stack && { stack }),
  };
  return { operation, change: writePins(pins.map((pin) => ({ ...pin, operation }))) };
}

/** Why no operation can start on a volume now; undefined if one can. */
export function busyRefusal({ id, operation, doubt }: VolumePin): string | undefined {
  if (operation !== undefined) {
    const remedy = `Wait for it, or run "swarmctl volume cancel ${id}".`;
    const subject = operation.stack ? `stack "${operation.stack.name}"` : `volume "${id}"`;
    return `A ${kindOf(operation)} of ${subject} is in progress. ${remedy}`;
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

/**
 * The whole record of which a pin may have only a summary (see `compactPins`). If the first volume has been removed, or
 * has forgotten the operation, only the summary is left, with the volumes that still have it.
 */
export function wholeOperation(view: StoreView, operation: VolumeOperation): VolumeOperation {
  if (!isSummary(operation)) return operation;
  const isSame = ({ id }: VolumeOperation): boolean => id === operation.id;
  const pins = view.list('pin').filter((pin) => operationsOf(pin).some(isSame));
  const whole = pins.flatMap(operationsOf).find((one) => isSame(one) && !isSummary(one));
  return whole ?? { ...operation, volumes: pins.map(({ id }) => id).sort(compareText) };
}

/** What identifies a part of a stack's operation. Helpers and staging volumes are named after its own ID. */
export function partOf(stack: StackOperation, index: number): Pick<OperationRequest, 'id' | 'stack'> {
  return { id: `${stack.id}p${index}`, stack };
}

/** The ID that an operation shares with its other parts. */
export function groupIdOf({ id, stack }: VolumeOperation): string {
  return stack?.id ?? id;
}

/** All parts of the operation, ordered by their first volumes. */
export function partsOf(view: StoreView, operation: VolumeOperation): readonly VolumeOperation[] {
  if (operation.stack === undefined) return [wholeOperation(view, operation)];
  const parts = view
    .list('pin')
    .flatMap((pin) => operationsOf(pin).find((one) => one.stack?.id === operation.stack?.id) ?? []);
  // A whole record comes after its summaries, and so replaces them.
  const records = [...parts, operation].sort((a, b) => a.volumes.length - b.volumes.length);
  const distinct = new Map(records.map((part) => [part.id, part]));
  return [...distinct.values()]
    .map((part) => wholeOperation(view, part))
    .sort((a, b) => compareText(a.volumes[0] ?? '', b.volumes[0] ?? ''));
}

/** The parts as the one operation that users see. It is in the phase of the slowest. */
export function joinParts(parts: readonly VolumeOperation[]): VolumeOperation {
  const slowest = mustExist(parts.toSorted((a, b) => rankOf(a) - rankOf(b))[0], "an operation's part");
  if (slowest.stack === undefined) return slowest;
  const all = (read: (part: VolumeOperation) => readonly string[]): string[] => [...new Set(parts.flatMap(read))];
  const common = (key: 'sourceNodeId' | 'targetNodeId'): string =>
    parts.every((part) => part[key] === slowest[key]) ? slowest[key] : '';
  const [unhealthy, outputs] = [all((one) => [one.unhealthy ?? []].flat()), all((one) => one.quoted?.outputs ?? [])];
  return {
    ...slowest,
    id: slowest.stack.id,
    volumes: all(({ volumes }) => volumes).sort(compareText),
    sourceNodeId: common('sourceNodeId'),
    targetNodeId: common('targetNodeId'),
    notes: all(({ notes }) => notes),
    cancelRequested: parts.some(({ cancelRequested }) => cancelRequested),
    ...(unhealthy.length > 0 && { unhealthy: unhealthy.join(' ') }),
    ...(outputs.length > 0 && { quoted: { outputs } }),
  };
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
