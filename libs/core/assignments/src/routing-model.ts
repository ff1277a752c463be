import { compareText } from '@skep/base';
import type {
  HostCertificate,
  Node,
  ProxyOptions,
  ProxySettings,
  Routing,
  Service,
  ServiceBackends,
  ServiceRoutes,
} from '@skep/contracts';
import { deepEqual, hasWorker, routesOf, stackOfSpec } from '@skep/objects';
import { type EventOf, followKinds, type StoreView, waitsForPorts } from '@skep/store';
import type { Exposures, ExposureStep } from './exposure.ts';
import { reachAt } from './network-builders.ts';
import { kept } from './network-model.ts';
import type { NetworkSelection } from './network-state.ts';
import { replaced } from './ordered-lists.ts';
import { isProxyNode } from './proxy-nodes.ts';
import { findRivals } from './route-claims.ts';
import { RoutedPorts } from './routed-ports.ts';
import {
  buildBackends,
  buildPasswordFiles,
  buildProxyOptions,
  buildRoutes,
  dashboardAddressOf,
  groupIdOf,
  placedPortsOf,
  serviceOfGroup,
} from './routing-builders.ts';
import { hostOf, NO_CREDENTIALS, type RoutingCredentials, serviceIdOf } from './routing-change.ts';
import { computeServedRoutes } from './served-routes.ts';
import { isEquivalentInModel, isSameHost } from './task-relevance.ts';

const NOTHING_TO_SERVE: Omit<Routing, 'ports'> = { routes: [], backends: [] };

/** What a node's proxy does. A leaving one still serves. */
type ProxyRole = 'none' | 'serving' | 'leaving';

/**
 * What nodes are told about routes, updated incrementally from store events like `NetworkModelCache`. A change rebuilds
 * only the services that it affects, and while the proxy is disabled the model is empty.
 */
export class RoutingModel {
  /** Undefined while the proxy is disabled. */
  private settings: ProxySettings | undefined;
  /** The options depend on the cluster, the managers and the stacks in maintenance. */
  private areOptionsDirty = true;
  private waitsForPorts = false;
  /** Services that share a route. A change of one can move a route to another. */
  private rivalIds: readonly string[] = [];
  private areRivalsDirty = true;
  private readonly dirtyServices = new Set<string>();
  private readonly dirtyNodes = new Set<string>();
  private readonly dirtyHosts = new Set<string>();
  /** Every node that has a worker. */
  private readonly nodes = new Map<string, ProxyRole>();
  private readonly ports = new RoutedPorts();
  private options: ProxyOptions | undefined;
  private leavingOptions: ProxyOptions | undefined;
  private routes: readonly ServiceRoutes[] = [];
  private backends: readonly ServiceBackends[] = [];
  private credentials = NO_CREDENTIALS;

  get isDirty(): boolean {
    return this.areOptionsDirty || this.dirtyServices.size + this.dirtyNodes.size + this.dirtyHosts.size > 0;
  }

  get proxyNodeIds(): readonly string[] {
    return [...this.nodes].flatMap(([nodeId, role]) => (role === 'none' ? [] : nodeId));
  }

  /** Call this for every store event, in order. */
  readonly follow = followKinds<void, [StoreView]>(
    {
      cluster: ({ object }) => void (this.areOptionsDirty ||= this.isEnabled || object.proxy?.enabled === true),
      service: (event) => this.followService(event),
      task: (event, view) => {
        if (!this.isEnabled) return;
        const isSame =
          event.action === 'updated' &&
          isEquivalentInModel(event.previous, event.object) &&
          deepEqual(event.previous.status.routePorts, event.object.status.routePorts);
        if (!isSame) this.touch(event.object.serviceId, view);
      },
      node: (event, view) => this.followNode(event, view),
      certificate: ({ object }) => void (this.isEnabled && this.dirtyHosts.add(object.id)),
      maintenance: ({ object }, view) => {
        if (!this.isEnabled) return;
        this.areOptionsDirty = true;
        for (const { id, spec } of view.list('service')) if (stackOfSpec(spec) === object.id) this.touch(id, view);
      },
    },
    undefined,
  );

  followExposures(steps: readonly ExposureStep[], view: StoreView): void {
    for (const { taskId, before, after } of this.isEnabled ? steps : []) {
      const task = view.get('task', taskId);
      if (task === undefined) continue;
      const [was, is] = [before, after].map((one) => reachAt(one?.stage, task.desiredState === 'running').virtualIps);
      if (was !== is) this.touch(task.serviceId, view);
    }
  }

  /** Brings the model up to the view. Returns the nodes whose part may have changed. */
  update(view: StoreView, exposures: Exposures): ReadonlySet<string> {
    const { options, routes, backends, credentials } = this;
    if (this.areOptionsDirty) this.updateOptions(view);
    const affected = new Set([...this.updateNodes(view), ...this.updateServices(view, exposures)]);
    const mayNameOtherSecrets = options !== this.options || routes !== this.routes;
    this.updateCredentials(view, mayNameOtherSecrets);
    const isChanged = mayNameOtherSecrets || backends !== this.backends || credentials !== this.credentials;
    for (const nodeId of isChanged ? this.proxyNodeIds : []) affected.add(nodeId);
    return affected;
  }

  select(nodeId: string): Pick<NetworkSelection, 'routing' | 'credentials'> {
    const role = this.nodes.get(nodeId);
    const proxy = role === 'leaving' ? this.leavingOptions : this.options;
    if (role === undefined || proxy === undefined) return {};
    const ports = this.ports.ofNode(nodeId);
    if (role === 'none') return { routing: { ports, ...NOTHING_TO_SERVE } };
    const { routes, backends, credentials } = this;
    return { routing: { ports, proxy, routes, backends }, credentials };
  }

  private get isEnabled(): boolean {
    return this.settings !== undefined;
  }

  private touch(serviceId: string, view: StoreView): void {
    if (hasRoutes(view.get('service', serviceId)) || this.ports.serviceIds.has(serviceId))
      this.dirtyServices.add(serviceId);
  }

  private followService(event: EventOf<'service'>): void {
    const isRouted = hasRoutes(event.object) || (event.action === 'updated' && hasRoutes(event.previous));
    this.areRivalsDirty ||= isRouted;
    if (this.isEnabled && isRouted) this.dirtyServices.add(event.object.id);
  }

  private followNode(event: EventOf<'node'>, view: StoreView): void {
    if (!this.isEnabled) return;
    const { object: after } = event;
    const before = event.action === 'updated' ? event.previous : undefined;
    this.dirtyNodes.add(after.id);
    if (dashboardAddressOf(after) !== (before && dashboardAddressOf(before))) this.areOptionsDirty = true;
    if (before !== undefined && isSameHost(before, after)) return;
    for (const { serviceId } of view.tasksOnNode(after.id)) this.touch(serviceId, view);
  }

  /** A shutdown is ignored here: the worker saves what it is sent, and would still be `leaving` after the reboot. */
  private roleOf(node: Node): ProxyRole {
    if (!isProxyNode(this.settings, node)) return 'none';
    return node.spec.availability === 'drain' ? 'leaving' : 'serving';
  }

  private updateOptions(view: StoreView): void {
    const cluster = view.cluster();
    const before = this.settings;
    this.settings = cluster?.proxy?.enabled === true ? cluster.proxy : undefined;
    this.options = cluster && this.settings && kept(this.options, buildProxyOptions(view, cluster));
    this.leavingOptions = this.options && kept(this.leavingOptions, { ...this.options, leaving: true });
    this.areOptionsDirty = false;
    const waited = this.waitsForPorts;
    this.waitsForPorts = waitsForPorts(view);
    if (waited === this.waitsForPorts && deepEqual(before?.constraints, this.settings?.constraints)) return;
    for (const id of this.ports.serviceIds.keys()) this.dirtyServices.add(id);
    for (const { id } of view.list('node')) this.dirtyNodes.add(id);
    for (const { id } of view.list('service').filter(hasRoutes)) this.dirtyServices.add(id);
    for (const { id } of view.list('certificate')) this.dirtyHosts.add(id);
  }

  private updateNodes(view: StoreView): readonly string[] {
    return takeAll(this.dirtyNodes).filter((nodeId) => {
      const before = this.nodes.get(nodeId);
      const node = this.isEnabled ? view.get('node', nodeId) : undefined;
      if (node === undefined || !hasWorker(node)) this.nodes.delete(nodeId);
      else this.nodes.set(nodeId, this.roleOf(node));
      return this.nodes.get(nodeId) !== before;
    });
  }

  /** Returns the nodes whose own ports have changed. */
  private updateServices(view: StoreView, exposures: Exposures): ReadonlySet<string> {
    if (this.dirtyServices.size === 0) return new Set();
    this.touchRivals(view);
    const ids = takeAll(this.dirtyServices);
    const services = this.isEnabled ? ids.flatMap((id) => view.get('service', id) ?? []) : [];
    const wanted = new Map(ids.map((id) => [id, this.isEnabled ? placedPortsOf(view, id) : []]));
    const changed = this.ports.replace(wanted);
    const isOld = (one: { readonly serviceId: string }): boolean => wanted.has(serviceOfGroup(one.serviceId));
    const ofDirty = { isOld, keyOf: serviceIdOf };
    const groups = computeServedRoutes(view, services, exposures).toSorted((a, b) =>
      compareText(groupIdOf(a), groupIdOf(b)),
    );
    const routes = groups.map((group) => buildRoutes(view, group));
    const backends = groups.map((group) => buildBackends(view, group, this.ports.find.bind(this.ports)));
    this.routes = replaced(this.routes, routes, ofDirty);
    this.backends = replaced(this.backends, backends, ofDirty);
    return changed;
  }

  private touchRivals(view: StoreView): void {
    const before = this.rivalIds;
    if (this.areRivalsDirty) this.rivalIds = findRivals(view);
    this.areRivalsDirty = false;
    const ids = [...before, ...this.rivalIds];
    if (ids.some((id) => this.dirtyServices.has(id))) for (const id of ids) this.dirtyServices.add(id);
  }

  /** A secret's content never changes, so password files change only with the routes. */
  private updateCredentials(view: StoreView, mayNameOtherSecrets: boolean): void {
    const hosts = new Set(takeAll(this.dirtyHosts));
    if (this.options === undefined) this.credentials = NO_CREDENTIALS;
    if (this.options === undefined || (hosts.size === 0 && !mayNameOtherSecrets)) return;
    const issued = [...hosts].flatMap((host): HostCertificate[] => {
      const found = view.get('certificate', host)?.issued;
      return found === undefined ? [] : [{ host, chainPem: found.chainPem, keyPem: found.keyPem }];
    });
    const isOld = ({ host }: HostCertificate): boolean => hosts.has(host);
    this.credentials = kept<RoutingCredentials>(this.credentials, {
      certificates: replaced(this.credentials.certificates, issued, { isOld, keyOf: hostOf }),
      passwordFiles: buildPasswordFiles(view, this.routes, this.options),
    });
  }
}

function hasRoutes(service: Service | undefined): boolean {
  return service !== undefined && routesOf(service.spec).length > 0;
}

/** Empties the set, and returns its members in order. */
function takeAll(keys: Set<string>): string[] {
  const taken = [...keys].sort(compareText);
  keys.clear();
  return taken;
}
