import type { Mount, Service, ServiceSpec, Volume } from '@skep/contracts';
import { asksForApiSocket, deepEqual, isArchiveFile, isBackupSecret, STACK_LABEL } from '@skep/objects';
import { type Change, nameOf, type StoreAction, type StoredObject, type StoreView } from '@skep/store';
import { hasRole, isInScope, type Principal, roleDenial, scopeDenial, stackOf } from './principal.ts';
import { inheritedRootAccessOf, rootAccessOf } from './root-access.ts';

const OPERATOR_KINDS: readonly string[] = ['service', 'network', 'secret', 'config', 'volume', 'pin'];

/**
 * Why the caller may not make a change; undefined when it may. The objects that would result are judged, so the answer
 * is the same for a create, an update and a rollback, whichever API they came through.
 */
export function computeChangeDenial(view: StoreView, principal: Principal, change: Change): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  return firstOf(change.actions, (action) => actionDenial(view, principal, action));
}

/** Why a stored object is out of the caller's reach; undefined when it is not. */
export function objectDenial(view: StoreView, principal: Principal, stored: StoredObject): string | undefined {
  return scopeDenial(principal, stackOf(view, stored), `${stored.kind} "${nameOf(stored)}"`);
}

/** A node's volumes have no owner in the store, so they belong to the stack with the longest matching prefix. */
export function volumeNameDenial(view: StoreView, principal: Principal, name: string): string | undefined {
  if (principal.stacks.length === 0) return undefined;
  const deployed = view.list('service').flatMap(({ spec }) => spec.annotations.labels[STACK_LABEL] ?? []);
  const [owner] = [...principal.stacks, ...deployed]
    .filter((stack) => name.startsWith(`${stack}_`))
    .toSorted((a, b) => b.length - a.length);
  if (isInScope(principal, owner)) return undefined;
  const prefixes = principal.stacks.map((stack) => `"${stack}_"`).join(' or ');
  return `The volume "${name}" is not in a stack of ${principal.name}. Use a name that starts with ${prefixes}.`;
}

function actionDenial(view: StoreView, principal: Principal, action: StoreAction): string | undefined {
  const { kind } = action;
  const before = view.get(kind, action.action === 'remove' ? action.id : action.object.id);
  const versions = [before, action.action === 'remove' ? undefined : action.object].filter((one) => one !== undefined);
  const denial =
    roleDenial(principal, OPERATOR_KINDS.includes(kind) ? 'operator' : 'admin', `Changing a ${kind}`) ??
    firstOf(versions, (object) => objectDenial(view, principal, { kind, object } as StoredObject));
  if (denial !== undefined || action.action === 'remove') return denial;
  if (action.kind === 'volume') {
    const secrets = Object.values(action.object.spec.secrets?.items ?? {});
    return clusterSecretDenial(view, principal, secrets) ?? volumeDenial(view, principal, action.object);
  }
  if (action.kind !== 'service') return undefined;
  const previous = (before as Service | undefined)?.spec;
  return (
    privilegeDenial(view, principal, action.object.spec, previous) ??
    referenceDenial(view, principal, action.object, previous)
  );
}

/** Scaling or restarting what an admin has deployed runs nothing new. */
function privilegeDenial(
  view: StoreView,
  principal: Principal,
  spec: ServiceSpec,
  previous: ServiceSpec | undefined,
): string | undefined {
  const secrets = (spec.task.container.files?.secrets ?? []).map(({ source }) => source);
  const denial = rootDenial(view, principal, spec) ?? clusterSecretDenial(view, principal, secrets);
  if (denial === undefined || previous === undefined) return denial;
  const { mode, task } = previous;
  const isSame = deepEqual({ ...spec, mode, task: { ...spec.task, forceUpdate: task.forceUpdate } }, previous);
  return isSame ? undefined : denial;
}

/** With these, one could read and change the audit records, and every stack's logs or backups. */
function clusterSecretDenial(view: StoreView, principal: Principal, references: readonly string[]): string | undefined {
  return firstOf(references, (reference) => {
    const secret = view.get('secret', reference) ?? view.byName('secret', reference);
    if (secret === undefined) return undefined;
    const { name } = secret.spec.annotations;
    if (isBackupSecret(view.cluster(), secret.id))
      return roleDenial(principal, 'admin', `Using the backup secret "${name}"`);
    if (!isArchiveFile(view.cluster(), secret.id)) return undefined;
    return roleDenial(principal, 'admin', `Using the archive's secret "${name}"`);
  });
}

/** Why the caller may not run a dump or restore command in a task of the service. The rules are those of exec. */
export function serviceCommandDenial(view: StoreView, principal: Principal, service: Service): string | undefined {
  if (hasRole(principal, 'admin')) return undefined;
  return (
    objectDenial(view, principal, { kind: 'service', object: service }) ??
    privilegeDenial(view, principal, service.spec, undefined)
  );
}

function rootDenial(view: StoreView, principal: Principal, spec: ServiceSpec): string | undefined {
  const own = rootAccessOf(spec.task);
  const access = own.length > 0 ? own : inheritedRootAccessOf(view, spec.task);
  const seesOtherStacks = principal.stacks.length > 0 && asksForApiSocket(spec.task.container);
  if (access.length === 0 && !seesOtherStacks) return undefined;
  if (access.length === 0) {
    const problem = `The service "${spec.annotations.name}" has an API socket, which shows every stack`;
    return `${problem}, and ${principal.name} is limited to stacks. Remove it, or ask an admin.`;
  }
  return (
    `The service "${spec.annotations.name}" has ${access.join(' and ')}, which amounts to root on a node. ` +
    `That needs the admin role, and ${principal.name} is an operator. Remove it, or ask an admin.`
  );
}

/** References that the service already has were granted by whoever added them. */
function referenceDenial(
  view: StoreView,
  principal: Principal,
  { spec }: Service,
  previous: ServiceSpec | undefined,
): string | undefined {
  if (principal.stacks.length === 0) return undefined;
  const granted = new Set(
    previous === undefined ? [] : referencesOf(previous).map(({ kind, key }) => `${kind} ${key}`),
  );
  const added = referencesOf(spec).filter(({ kind, key }) => !granted.has(`${kind} ${key}`));
  return firstOf(added, ({ kind, key }) => {
    if (kind === 'local-volume') return volumeNameDenial(view, principal, key);
    if (kind === 'volume') return clusterVolumeDenial(view, principal, key);
    const object = view.get(kind, key);
    if (object === undefined) return undefined;
    const stored = { kind, object } as StoredObject;
    // A network outside any stack is shared: the default one, or that of a reverse proxy.
    return kind === 'network' && stackOf(view, stored) === undefined
      ? undefined
      : objectDenial(view, principal, stored);
  });
}

interface Reference {
  readonly kind: 'network' | 'secret' | 'config' | 'volume' | 'local-volume';
  /** An ID; for volumes, the mount's source. */
  readonly key: string;
}

function referencesOf({ task: { networks, container } }: ServiceSpec): readonly Reference[] {
  return [
    ...networks.map(({ target }) => ({ kind: 'network', key: target }) as const),
    ...(container.files?.secrets ?? []).map(({ source }) => ({ kind: 'secret', key: source }) as const),
    ...(container.files?.configs ?? []).map(({ source }) => ({ kind: 'config', key: source }) as const),
    ...container.mounts.flatMap(volumeReferenceOf),
  ];
}

function volumeReferenceOf({ type, source }: Mount): readonly Reference[] {
  if (type === 'cluster') return [{ kind: 'volume', key: source }];
  return type === 'volume' && source !== '' ? [{ kind: 'local-volume', key: source }] : [];
}

/** A mount finds its cluster volume when a task is placed, so one that does not exist yet is judged by its name. */
function clusterVolumeDenial(view: StoreView, principal: Principal, source: string): string | undefined {
  const object = view.get('volume', source) ?? view.byName('volume', source);
  if (object !== undefined) return objectDenial(view, principal, { kind: 'volume', object });
  return volumeNameDenial(view, principal, source.replace(/^group:/, ''));
}

function volumeDenial(view: StoreView, principal: Principal, { id, spec }: Volume): string | undefined {
  const previous = view.get('volume', id)?.spec;
  const isGroupNew = spec.group !== '' && spec.group !== previous?.group;
  const groupDenial = isGroupNew ? volumeNameDenial(view, principal, spec.group) : undefined;
  if (groupDenial !== undefined || deepEqual(spec.secrets, previous?.secrets)) return groupDenial;
  return firstOf(Object.values(spec.secrets?.items ?? {}), (reference) => {
    const object = view.get('secret', reference) ?? view.byName('secret', reference);
    return object && objectDenial(view, principal, { kind: 'secret', object });
  });
}

function firstOf<T>(items: readonly T[], denialOf: (item: T) => string | undefined): string | undefined {
  for (const item of items) {
    const denial = denialOf(item);
    if (denial !== undefined) return denial;
  }
  return undefined;
}
