// A stack's restore is the restores or undos of its volumes, joined in one operation with a rollback.
import { compareText, mustExist } from '@skep/base';
import type {
  Node,
  RestoreStackResponse,
  StackBackup,
  VolumeOperation,
  VolumePin,
  VolumeSnapshot,
} from '@skep/contracts';
import { currentCopyOf, shortSnapshotId, stackOfSpec } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { servicesMounting, volumesBoundTogether } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import { savedPinsOf, volumesOfStack } from '../../../volumes/backups/policies/stack-volumes.ts';
import { policyOf } from '../../../volumes/backups/policies/volume-policies.ts';
import { joinParts, partOf } from '../../../volumes/local-volumes/operations/operation-records.ts';
import type { RestoredRelease } from '../../../volumes/local-volumes/operations/operation-state.ts';
import { volumeKeyOf } from '../../../volumes/local-volumes/volume-keys.ts';
import type { OperationFacts, StartPlan } from './backup-plan.ts';
import { checkRestoredVolume, planRestore } from './restore-plan.ts';
import { describeUnrestorable, isRestorable, restoreTargets } from './restore-target.ts';
import { planUndo } from './undo-plan.ts';

export interface StackRestoreFacts extends Omit<OperationFacts, 'stack'> {
  readonly stack: string;
  readonly release: RestoredRelease;
}

export interface StackRestoreChoice {
  readonly backup: StackBackup;
  readonly skipped: readonly string[];
  readonly allowsIncomplete: boolean;
  /** The nodes that have an engine. */
  readonly usable: readonly Node[];
}

type Started = Required<Pick<RestoreStackResponse, 'operation' | 'dataAtMs' | 'volumes' | 'warnings'>>;
type PartPlan = StartPlan<{ readonly operation: VolumeOperation; readonly warnings: readonly string[] }>;

/** `view` has the services that will run on the restored data. Throws RpcError if the restore cannot start. */
export function planStackRestore(
  view: StoreView,
  choice: StackRestoreChoice,
  { stack, ...facts }: StackRestoreFacts,
): StartPlan<Started> {
  const { backup, usable, allowsIncomplete } = choice;
  const { sources: left, warnings } = matchVolumes(view, stack, choice);
  const chosen = new Map<string, Node>();
  const plans: PartPlan[] = [];
  // A dump fills all volumes of its database, so those are taken first.
  const order = [...left].sort(([, a], [, b]) => Number(b.method === 'dump') - Number(a.method === 'dump'));
  for (const [name, snapshot] of order) {
    if (!left.has(name)) continue;
    checkRestoredVolume(view, facts.principal, name);
    const node = mustExist(restoreTargets(view, name, chosen.get(name), usable)[0], 'a target');
    for (const other of volumesBoundTogether(view, name)) chosen.set(other, node);
    const part = { name, snapshot, snapshots: [], targetNodeId: node.id, allowsIncomplete, sources: left };
    const plan = planRestore(view, part, { ...facts, ...partOf({ id: facts.id, name: stack }, plans.length) });
    for (const volume of plan.result().operation.volumes) left.delete(volume);
    plans.push(plan);
  }
  const verdict = backup.verified === false ? ['This backup has failed its verification.'] : [];
  return joinPlans(plans, backup.takenAtMs, [...verdict, ...warnings]);
}

/** The stack's volumes that the backup fills, each with its snapshot. Another stack's are matched by their keys. */
function matchVolumes(
  view: StoreView,
  stack: string,
  { backup, skipped }: StackRestoreChoice,
): { readonly sources: Map<string, VolumeSnapshot>; readonly warnings: readonly string[] } {
  const isOwn = backup.stack === stack;
  const isMounted = (name: string): boolean =>
    servicesMounting(view, name).some(({ service }) => stackOfSpec(service.spec) === stack);
  // A slot that has no task now keeps its volume.
  const saved = isOwn ? backup.parts.map(({ volume }) => volume).filter(isMounted) : [];
  const keys = new Map(
    [...volumesOfStack(view, stack), ...saved].map((name) => [name, volumeKeyOf(view, stack, name)]),
  );
  const unknown = skipped.find((one) => ![...keys].flat().includes(one));
  if (unknown !== undefined) {
    throw refused(`Stack "${stack}" has no volume "${unknown}" to skip. Choose from ${[...keys.values()].join(', ')}.`);
  }
  const hasData = new Set(savedPinsOf(view, stack).map(({ id }) => id));
  const sources = new Map<string, VolumeSnapshot>();
  const warnings: string[] = [];
  for (const [name, key] of keys) {
    const snapshot = backup.parts.find((one) => (isOwn ? one.volume === name : one.partOf?.key === key));
    const { stack: owner = stack } = view.get('pin', name) ?? {};
    if (skipped.includes(name) || skipped.includes(key) || policyOf(view, name)?.policy.excluded) continue;
    if (snapshot === undefined) {
      if (hasData.has(name)) warnings.push(`The volume "${name}" is not in this backup, and keeps its data.`);
    } else if (owner !== stack) warnings.push(`The volume "${name}" belongs to stack "${owner}", and keeps its data.`);
    else if (isRestorable(view, name)) sources.set(name, snapshot);
    else throw refusedVolume(name, key, snapshot);
  }
  const used = new Set(sources.values());
  const unmatched = backup.parts.filter(
    (one) => !used.has(one) && ![...keys].flat().includes(isOwn ? one.volume : (one.partOf?.key ?? '')),
  );
  warnings.push(
    ...unmatched.map(({ volume }) => `The stack has no place for the backup of "${volume}", so that is not restored.`),
  );
  if (sources.size > 0) return { sources, warnings };
  const wanted = backup.parts.map(({ partOf: part }) => part?.key).join(', ');
  throw refused(
    [`Stack "${stack}" can take nothing of backup ${backup.id}, which has ${wanted}.`, ...warnings].join(' '),
  );
}

function refusedVolume(name: string, key: string, { id, volume }: VolumeSnapshot): RpcError {
  const problem = describeUnrestorable(name, `--from ${volume} --snapshot ${shortSnapshotId(id)}`);
  return refused(`${problem} To restore the other volumes, add "--skip ${key}".`);
}

/** The volumes of the stack's latest restore. Throws RpcError unless that is still the latest of each. */
export function findUndonePins(view: StoreView, stack: string): readonly [VolumePin, ...VolumePin[]] {
  const generationOf = (pin: VolumePin): number => currentCopyOf(pin)?.generation ?? 0;
  const [latest, ...others] = view
    .list('pin')
    .filter((pin) => pin.stack === stack && pin.lastRestore?.stack !== undefined)
    .sort((a, b) => generationOf(b) - generationOf(a));
  const record = latest?.lastRestore?.stack;
  if (latest === undefined || record === undefined) {
    throw refused(
      `Stack "${stack}" has no restore to undo. For that of one volume, run "swarmctl volume restore --undo".`,
    );
  }
  const fellows = others.filter(({ lastRestore }) => lastRestore?.stack?.id === record.id);
  if (fellows.length + 1 === record.volumeCount) return [latest, ...fellows];
  throw refused(
    `Cannot undo the latest restore of stack "${stack}": ` +
      'one of its volumes was since removed, or restored by itself. Restore a backup instead.',
  );
}

/** Throws RpcError if the undo cannot start. */
export function planStackUndo(view: StoreView, { stack, ...facts }: StackRestoreFacts): StartPlan<Started> {
  const pins = findUndonePins(view, stack);
  const plans = [...new Map(pins.map((pin) => [pin.lastRestore?.operationId, pin.id])).values()]
    .sort(compareText)
    .map((name, at) =>
      planUndo(view, { name, force: true }, { ...facts, ...partOf({ id: facts.id, name: stack }, at) }),
    );
  const dataAtMs = Math.min(...plans.map(({ result }) => result().replacedAtMs ?? 0));
  const hasFailed = pins.some(({ lastRestore }) => lastRestore?.hasLaterAttempt);
  return joinPlans(
    plans,
    dataAtMs,
    hasFailed ? ['The latest restore did not succeed. This undoes the one before it.'] : [],
  );
}

function joinPlans(plans: readonly PartPlan[], dataAtMs: number, own: readonly string[]): StartPlan<Started> {
  const results = plans.map(({ result }) => result());
  const operation = joinParts(results.map((one) => one.operation));
  const warnings = [...new Set([...own, ...results.flatMap((one) => one.warnings)])];
  const change = joinChanges(plans.map((plan) => plan.change));
  return { kind: 'change', change, result: () => ({ operation, dataAtMs, volumes: operation.volumes, warnings }) };
}

function refused(message: string): RpcError {
  return new RpcError('failed-precondition', message);
}
