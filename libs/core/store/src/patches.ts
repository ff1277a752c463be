import { applyChanges, roughChangesOf } from '@skep/objects';
import type {
  Change,
  CopyAction,
  InstantiateAction,
  ObjectKind,
  PatchAction,
  Precondition,
  StoreAction,
  StoredObjects,
  StoreView,
  Transaction,
} from './types.ts';
import { isWrittenAlike } from './written-alike.ts';

/** If more parts of an object have changed, the whole object is smaller and faster to read than a patch. */
const PARTS_CHANGED_MAX = 64;

/**
 * A change as it is written to the log. An update becomes a patch against the version that it was based on, so its cost
 * does not depend on the object's size. `view` is the leader's. The result of applying the transaction does not depend
 * on what the view holds by now.
 */
export function toTransaction(view: StoreView, change: Change, atMs: number): Transaction {
  const { preconditions } = change;
  const basedOn = Map.groupBy(preconditions, ({ id }) => id);
  const left = new Set(preconditions);
  const actions = change.actions.map((action, at) => {
    if (action.action === 'create')
      return copyOf(change.actions[at - 1], action) ?? instanceOf(view, action, basedOn) ?? action;
    const id = action.action === 'remove' ? action.id : action.object.id;
    const precondition = basedOn.get(id)?.findLast(({ kind }) => kind === action.kind);
    if (precondition === undefined) return action;
    // Later actions of this transaction find the object changed, so they cannot be based on this version.
    basedOn.delete(id);
    const patch = patchOf(view, action, precondition.versionIndex);
    // A patch names its base version, so it needs no separate precondition.
    if (patch !== undefined) left.delete(precondition);
    return patch ?? action;
  });
  return { atMs, preconditions: [...left], actions };
}

/**
 * The object that an action produces, without its metadata. `before` is the current object with that id. Always a new
 * object; undefined when the object it derives from does not exist.
 */
export function desiredObject(
  view: Pick<StoreView, 'get'>,
  action: Exclude<Transaction['actions'][number], { action: 'remove' }>,
  before: StoredObjects[ObjectKind] | undefined,
): StoredObjects[ObjectKind] | undefined {
  if (action.action === 'patch') return before && applyChanges(before, action.changes);
  if (action.action === 'instantiate') {
    const service = view.get('service', action.object.serviceId);
    return service && { ...action.object, spec: service.spec.task };
  }
  if (action.action !== 'copy') return { ...action.object };
  const model = view.get('task', action.of);
  return model && applyChanges(model, [...action.changes, { path: ['id'], value: action.id }]);
}

function patchOf(view: StoreView, action: StoreAction, versionIndex: number): PatchAction | undefined {
  if (action.action !== 'update' || action.kind === 'cluster') return undefined;
  const { kind, object } = action;
  const before = view.get(kind, object.id);
  if (before?.meta.versionIndex !== versionIndex) return undefined;
  const changes = roughChangesOf(before, object);
  return changes.length > PARTS_CHANGED_MAX
    ? undefined
    : { action: 'patch', kind, id: object.id, versionIndex, changes };
}

/** `basedOn` has the preconditions of the objects that the transaction has not changed so far, by ID. */
function instanceOf(
  view: StoreView,
  action: StoreAction,
  basedOn: ReadonlyMap<string, readonly Precondition[]>,
): InstantiateAction | undefined {
  if (action.action !== 'create' || action.kind !== 'task') return undefined;
  const { object: task } = action;
  const service = view.get('service', task.serviceId);
  const precondition = basedOn.get(task.serviceId)?.findLast(({ kind }) => kind === 'service');
  if (service === undefined || service.meta.versionIndex !== precondition?.versionIndex) return undefined;
  if (!isWrittenAlike(task.spec, service.spec.task)) return undefined;
  return { action: 'instantiate', kind: 'task', object: { ...task, spec: null } };
}

function copyOf(before: StoreAction | undefined, action: StoreAction): CopyAction | undefined {
  if (action.action !== 'create' || action.kind !== 'task') return undefined;
  if (before?.action !== 'create' || before.kind !== 'task') return undefined;
  const [model, task] = [before.object, action.object];
  if (model.serviceId !== task.serviceId || model.specVersion !== task.specVersion) return undefined;
  const changes = roughChangesOf(model, { ...task, id: model.id });
  return changes.length > PARTS_CHANGED_MAX
    ? undefined
    : { action: 'copy', kind: 'task', id: task.id, of: model.id, changes };
}
