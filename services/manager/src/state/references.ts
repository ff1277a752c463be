import { compareText } from '@skep/base';
import type { Config, Network, Node, Secret, Service, Task, User, Volume } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import type { ObjectKind, StoredObjects, StoreView } from '@skep/store';

/** In an error about several candidates, more would not help anyone to choose. */
const CANDIDATES_NAMED_MAX = 5;

/** The node of the manager that answers. */
const SELF = 'self';

/** By full id, exact name, or the prefix of one id, in this order. Throws not-found or invalid-argument. */
export function resolveService(view: StoreView, reference: string): Service {
  return resolve(view, { kind: 'service', reference, named: () => present(view.byName('service', reference)) });
}

/** See resolveService. */
export function resolveNetwork(view: StoreView, reference: string): Network {
  return resolve(view, { kind: 'network', reference, named: () => present(view.byName('network', reference)) });
}

/** See resolveService. */
export function resolveSecret(view: StoreView, reference: string): Secret {
  return resolve(view, { kind: 'secret', reference, named: () => present(view.byName('secret', reference)) });
}

/** See resolveService. */
export function resolveConfig(view: StoreView, reference: string): Config {
  return resolve(view, { kind: 'config', reference, named: () => present(view.byName('config', reference)) });
}

/** See resolveService. */
export function resolveVolume(view: StoreView, reference: string): Volume {
  return resolve(view, { kind: 'volume', reference, named: () => present(view.byName('volume', reference)) });
}

/** See resolveService. */
export function resolveUser(view: StoreView, reference: string): User {
  return resolve(view, { kind: 'user', reference, named: () => present(view.byName('user', reference)) });
}

/**
 * See resolveService. A node's name is its hostname, which several nodes may share. `self` is this manager's node.
 * A machine that leaves and joins again becomes a new node, which takes the name over from its old nodes.
 */
export function resolveNode(view: StoreView, reference: string, selfNodeId: string): Node {
  return resolveNodeAmong(view, reference === SELF ? selfNodeId : reference, (named) => {
    const [newest, ...older] = named.toSorted((a, b) => b.meta.createdAtMs - a.meta.createdAtMs);
    return newest !== undefined && older.every((node) => supersedes(newest, node)) ? [newest] : named;
  });
}

/** As resolveNode, but a shared hostname means the node that is down. With `force` it stays ambiguous. */
export function resolveNodeToRemove(
  view: StoreView,
  { reference, force }: { readonly reference: string; readonly force: boolean },
  selfNodeId: string,
): Node {
  return resolveNodeAmong(view, reference === SELF ? selfNodeId : reference, (named) =>
    !force && named.some(isDown) ? named.filter(isDown) : named,
  );
}

function resolveNodeAmong(
  view: StoreView,
  reference: string,
  choose: (named: readonly Node[]) => readonly Node[],
): Node {
  return resolve(view, { kind: 'node', reference, named: () => choose(view.nodesByHostname(reference)) });
}

/** For a few seconds after a machine has left, its old node is not down yet, and only the address gives it away. */
function supersedes(newer: Node, older: Node): boolean {
  if (isDown(newer)) return false;
  const isSameMachine = newer.status.address !== '' && newer.status.address === older.status.address;
  return isDown(older) || (isSameMachine && newer.meta.createdAtMs > older.meta.createdAtMs);
}

function isDown(node: Node): boolean {
  return node.status.state === 'down';
}

/** By id, or the prefix of one: tasks have no names. */
export function resolveTask(view: StoreView, reference: string): Task {
  return resolve(view, { kind: 'task', reference, named: () => [] });
}

function resolve<K extends ObjectKind>(
  view: StoreView,
  options: { readonly kind: K; readonly reference: string; readonly named: () => readonly StoredObjects[K][] },
): StoredObjects[K] {
  const { kind, reference } = options;
  if (reference === '') throw new RpcError('invalid-argument', `No ${kind} was specified. Give its name or ID.`);
  const exact = view.get(kind, reference);
  if (exact !== undefined) return exact;
  const named = options.named();
  if (named.length > 0) return only(named, kind, `The name "${reference}" matches several ${kind}s`);
  const prefixed = view.byIdPrefix(kind, reference, CANDIDATES_NAMED_MAX + 1);
  if (prefixed.length > 0) return only(prefixed, kind, `The ID prefix "${reference}" matches several ${kind}s`);
  throw new RpcError('not-found', `There is no ${kind} "${reference}".`);
}

function only<K extends ObjectKind>(found: readonly StoredObjects[K][], kind: K, complaint: string): StoredObjects[K] {
  const [first] = found;
  if (first !== undefined && found.length === 1) return first;
  const named = found.slice(0, CANDIDATES_NAMED_MAX).map((object) => object.id);
  const more = found.length > CANDIDATES_NAMED_MAX ? ', …' : '';
  throw new RpcError('invalid-argument', `${complaint}: ${named.join(', ')}${more}. Use the full ${kind} ID.`);
}

function present<T>(object: T | undefined): readonly T[] {
  return object === undefined ? [] : [object];
}

/** The nodes meant, in order of their ids, each once; every node that has had a session when none is named. */
export function resolveNodes(view: StoreView, references: readonly string[], selfNodeId: string): readonly Node[] {
  // A node that runs a manager alone has never had a session, and no part in the networks.
  if (references.length === 0) return view.list('node').filter(({ status }) => status.address !== '');
  const chosen = new Map<string, Node>();
  for (const reference of references) {
    const node = resolveNode(view, reference, selfNodeId);
    chosen.set(node.id, node);
  }
  return [...chosen.values()].sort((a, b) => compareText(a.id, b.id));
}
