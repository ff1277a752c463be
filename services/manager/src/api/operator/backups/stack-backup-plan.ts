import type { Principal } from '@skep/access';
import type {
  BackUpStackRequest,
  BackUpStackResponse,
  HostPathFinding,
  StackBackup,
  VerifyStackResponse,
  VolumePin,
} from '@skep/contracts';
import { isOnNodeDisk, stackOfSpec } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { StackDraft } from '../../../orchestration/operations/stack-draft.ts';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import {
  backupPartsOf,
  savedPinsOf,
  undeclaredHostPathOf,
  volumesOfStack,
  withBackup,
  withoutVerification,
} from '../../../volumes/backups/policies/stack-volumes.ts';
import { joinParts, partsOf, writePins } from '../../../volumes/local-volumes/operations/operation-records.ts';
import type { WritePlan } from '../base/store-access.ts';
import { checkBackup, type OperationFacts, type StartPlan } from './backup-plan.ts';
import { isRestorable } from './restore-target.ts';
import { planVerification } from './verification-plan.ts';

/** The change that starts a stack's backup, without the host paths that are `files`. Throws RpcError if it cannot. */
export function planStackBackup(
  view: StoreView,
  { stack, allowEmpty, deployToken }: BackUpStackRequest,
  { principal, id, nowMs }: OperationFacts,
  files: readonly HostPathFinding[] = [],
): WritePlan<BackUpStackResponse> {
  const saved = savedPinsOf(view, stack).filter(
    (pin) => !files.some(({ nodeId, path }) => nodeId === pin.nodeId && path === undeclaredHostPathOf(view, pin.id)),
  );
  const warnings = backupWarnings(view, stack, saved);
  const release = deployToken === '' ? undefined : draftOfDeploy(new StackDraft(view, stack, nowMs), deployToken);
  const beforeRelease = release?.running.revision ?? 0;
  if (beforeRelease !== 0) {
    const busy = saved.map(withoutVerification).find(({ operation }) => operation !== undefined)?.operation;
    if (busy) return { kind: 'unchanged', result: { busyWith: joinParts(partsOf(view, busy)), warnings: [] } };
    if (saved.length === 0) return { kind: 'unchanged', result: { warnings } };
  }
  if (saved.length === 0) {
    const remedy = 'Check its name with "swarmctl stack ls", and its volumes with "swarmctl volume ls".';
    throw new RpcError(
      'failed-precondition',
      [`Stack "${stack}" has no pinned volume with data.`, ...warnings, remedy].join(' '),
    );
  }
  // A pause would miss what a service saves only when it stops, and the site is closed anyway.
  const isClosed = release?.running.onFailure === 'restore';
  const parts = backupPartsOf(view, saved).map((part) =>
    isClosed && part.method === 'pause' ? { ...part, method: 'stop' as const } : part,
  );
  checkBackup(view, principal, parts);
  const pins = withBackup(view, parts, { allowsEmpty: allowEmpty, beforeRelease }, { id, nowMs, stack });
  const operation = joinParts(pins.flatMap((pin) => pin.operation ?? []));
  release?.update({ partId: id, awaited: '' });
  const change = joinChanges([writePins(pins), release?.toChange() ?? []].flat());
  return { kind: 'change', change, result: () => ({ operation, warnings }) };
}

/** The warnings of a backup that waits for its turn. Throws RpcError if it could not start then. */
export function previewStackBackup(view: StoreView, stack: string, principal: Principal): readonly string[] {
  const saved = savedPinsOf(view, stack).map(({ operation: _, ...pin }) => pin);
  checkBackup(view, principal, backupPartsOf(view, saved));
  return backupWarnings(view, stack, saved);
}

function backupWarnings(view: StoreView, stack: string, saved: readonly VolumePin[]): readonly string[] {
  return [
    ...unsavedWarnings(view, stack, new Set(saved.map((pin) => pin.id))),
    ...saved.flatMap((pin) => (isRestorable(view, pin.id) ? [] : byHandWarning(pin.id))),
  ];
}

function byHandWarning(name: string): string {
  return (
    `The volume "${name}" has a driver or driver options. ` +
    'It is saved, but "stack restore" cannot put it back: its files must be copied by hand.'
  );
}

function draftOfDeploy(draft: StackDraft, token: string): StackDraft {
  if (draft.release?.state === 'applying' && draft.release.watch?.token === token) return draft;
  throw new RpcError('aborted', `The deploy has ended. See "swarmctl stack history ${draft.stack}".`);
}

/** Warns of each volume that the stack writes to and that its backup lacks. */
function unsavedWarnings(view: StoreView, stack: string, saved: ReadonlySet<string>): readonly string[] {
  return volumesOfStack(view, stack).flatMap((name) => {
    const writer = servicesMounting(view, name).find(
      ({ service, mount }) => stackOfSpec(service.spec) === stack && !mount.readOnly && !mount.project?.pinsOnWrite,
    );
    const pin = view.get('pin', name);
    if (writer === undefined || saved.has(name)) return [];
    if (pin?.stack === stack) {
      const path = pin.created ? undeclaredHostPathOf(view, name) : undefined;
      return path === undefined ? [] : `The backup lacks ${path}. Of a node's paths, it takes only whole folders.`;
    }
    const other = pin?.stack === undefined ? 'belongs to no stack' : `belongs to stack "${pin.stack}"`;
    const unpinned = isOnNodeDisk(writer.mount.volume) ? 'is not pinned to one node' : "is not on a node's disk";
    return `The volume "${name}" ${pin === undefined ? unpinned : other}, so the backup lacks it.`;
  });
}

/** The change that starts a verification of each part. `nodeFor` chooses where a volume's is to run. */
export function planStackVerification(
  view: StoreView,
  backup: StackBackup,
  nodeFor: (volume: string) => string,
  facts: OperationFacts,
): StartPlan<VerifyStackResponse> {
  const plans: ReturnType<typeof planVerification>[] = [];
  const warnings: string[] = [];
  for (const snapshot of backup.parts) {
    const { volume } = snapshot;
    const taken = plans.flatMap(({ result }) => result().operation.volumes);
    if (taken.includes(volume)) continue;
    if (view.get('pin', volume)?.stack !== backup.stack) {
      warnings.push(`The stack no longer has the volume "${volume}", so that part is not verified.`);
      continue;
    }
    const choice = { snapshot, targetNodeId: nodeFor(volume), isOfStack: true, taken };
    plans.push(planVerification(view, choice, { ...facts, id: `${facts.id}p${plans.length}` }));
  }
  if (plans.length === 0) {
    throw new RpcError(
      'failed-precondition',
      `Stack "${backup.stack}" has none of the backup's volumes. Deploy it first.`,
    );
  }
  const operations = plans.map(({ result }) => result().operation);
  const change = joinChanges(plans.map((plan) => plan.change));
  return { kind: 'change', change, result: () => ({ backup, operations, warnings }) };
}
