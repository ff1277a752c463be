import type { Maintenance, Route, RouteProbe } from '@skep/contracts';

/** Everything that this node's proxy serves. The network agent computes it, and the proxy carries it out. */
export interface ProxyPlan {
  readonly routes: readonly PlannedRoute[];
  /** Backends whose node is down. Unless a route lists them, their requests are ended. */
  readonly lostBackends?: readonly PlannedBackend[];
  /** Backends that no route lists, and that must get no more requests. Those that they have are soon ended. */
  readonly closedIds?: readonly string[];
  readonly trustedProxies: readonly string[];
  /** The addresses whose connections may start with a PROXY protocol header. */
  readonly proxyProtocolFrom?: readonly string[];
  /** The node drains or shuts down. It still serves, but fails the health checks of load balancers. */
  readonly isLeaving?: boolean;
  readonly hasAccessLog: boolean;
  /** Answers HTTP-01 challenges. Unset until the cluster has an ACME account key. */
  readonly acmeThumbprint?: string;
  /** Unset until the leader has sent them to this process. The proxy then keeps those that it has on disk. */
  readonly credentials?: ProxyCredentials;
}

export interface PlannedRoute {
  readonly route: Route;
  /** For metrics and logs. Empty for the dashboard. */
  readonly serviceName: string;
  /** The tasks that receive new requests. A task that is no longer listed finishes the requests that it has. */
  readonly backends: readonly PlannedBackend[];
  /** If set, the backends speak TLS, with a certificate from one of these PEM roots. */
  readonly backendRootsPem?: string;
  /** Set while the route's stack is in maintenance. */
  readonly maintenance?: Maintenance;
}

export interface PlannedBackend {
  /** The ID of the task, or for the dashboard of the manager's node. */
  readonly id: string;
  /** Where a process on this node reaches it. */
  readonly address: string;
  readonly port: number;
  /** From 0 to 10,000, relative to the route's other backends. */
  readonly weight: number;
}

export interface ProxyCredentials {
  /** By host, as in the routes. A host has none until its first one is issued. */
  readonly certificates: ReadonlyMap<string, { readonly chainPem: string; readonly keyPem: string }>;
  /** The content of each secret that routes name for basic authentication, by the secret's ID. */
  readonly passwordFiles: ReadonlyMap<string, string>;
}

/** This node's proxy, as the network agent drives it. */
export interface NodeProxy {
  /** Resolves when new requests follow the plan. Without a plan, the proxy stops and its keys are removed. */
  apply(plan: ProxyPlan | undefined): Promise<void>;
  /** The IDs of backends that the plan no longer lists, but that still have requests in flight. */
  drainingBackends(): Promise<ReadonlySet<string>>;
  /** Sends one GET for each probe, and resolves as `RouteStatuses` describes. */
  probe(probes: readonly RouteProbe[]): Promise<readonly number[]>;
  /** Why the proxy does not serve the plan, with the remedy. Undefined if it does. */
  readonly problem: string | undefined;
  /** Whether it still serves an earlier plan, because applying the last one has failed. False if it does not run. */
  readonly isBehind: boolean;
}
