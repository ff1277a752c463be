import type { Node, ProxySettings, Route, Routing } from '@skep/contracts';
import { aCluster, aNode, anId, aService, aTask } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { NO_EXPOSURES } from '../src/exposure.ts';
import { RoutingModel } from '../src/routing-model.ts';

export function aRoute(host: string, overrides: Partial<Route> = {}): Route {
  return { host, path: '', stripPrefix: false, allowedAddresses: [], ...overrides };
}

export function proxySettings(overrides: Partial<ProxySettings> = {}): ProxySettings {
  return { enabled: true, email: '', constraints: [], trustedProxies: [], accessLog: false, ...overrides };
}

/** A store with the nodes "a", "b" and "bare" (without a worker), and a model that follows it. */
export class RoutingWorld {
  readonly store = new Store();
  readonly model = new RoutingModel();

  constructor() {
    this.put({ kind: 'cluster', object: aCluster() });
    for (const name of ['a', 'b', 'bare']) this.node(name);
    this.update();
  }

  /** Creates or replaces an object. */
  put({ kind, object }: Omit<Extract<StoreAction, { readonly action: 'create' }>, 'action'>): void {
    const action = this.store.get(kind, object.id) === undefined ? 'create' : 'update';
    this.apply({ action, kind, object } as StoreAction);
  }

  apply(action: StoreAction): void {
    const outcome = this.store.apply(this.store.versionIndex + 1, { preconditions: [], actions: [action], atMs: 0 });
    if (outcome.kind !== 'applied') throw new Error(JSON.stringify(outcome));
    for (const event of outcome.commit.events) this.model.follow(event, this.store);
  }

  settings(overrides: Partial<ProxySettings> = {}): void {
    this.put({ kind: 'cluster', object: { ...aCluster(), proxy: proxySettings(overrides) } });
  }

  node(name: string, overrides: Partial<Node> = {}, state: Node['status']['state'] = 'ready'): void {
    const description = { hostname: name, proxy: { problem: '' } };
    const node = aNode({
      id: anId(name),
      description,
      status: { state, address: name === 'bare' ? '' : '192.168.0.1' },
    });
    this.put({ kind: 'node', object: { ...node, ...overrides } });
  }

  service(name: string, items: readonly Route[], labels: Readonly<Record<string, string>> = {}): void {
    const service = aService({ id: anId(name), spec: { annotations: { name, labels } } });
    this.put({ kind: 'service', object: { ...service, spec: { ...service.spec, routes: { items } } } });
  }

  task(name: string, service: string, node: string, overrides: Parameters<typeof aTask>[0] = {}): void {
    const ids = { id: anId(name), serviceId: anId(service), nodeId: anId(node) };
    this.put({ kind: 'task', object: aTask({ ...ids, status: { state: 'running' }, ...overrides }) });
  }

  /** Returns the names of the affected nodes. */
  update(): string[] {
    const affected = this.model.update(this.store, NO_EXPOSURES);
    return ['a', 'b', 'bare'].filter((name) => affected.has(anId(name)));
  }

  routingOf(node: string): Routing | undefined {
    return this.model.select(anId(node)).routing;
  }
}
