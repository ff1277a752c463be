// Generated from proto/ by `npm run contracts`. Do not edit.

import type { AddressRanges, Maintenance, Route } from './routes.ts';

/** The part of a node's network state that concerns routes. */
export interface Routing {
  /** The ports of this node's tasks that proxies may reach, ordered by task ID and then by port, as text. */
  readonly ports: readonly RoutedPort[];
  /** Unset unless this is a proxy node. The two lists are then empty. */
  readonly proxy?: ProxyOptions;
  /** Ordered by service ID. */
  readonly routes: readonly ServiceRoutes[];
  /** Ordered by service ID. */
  readonly backends: readonly ServiceBackends[];
}

/** A change to the routing of the previous network state, or to an empty one if that had none. */
export interface RoutingChange {
  readonly updatedPorts: readonly RoutedPort[];
  /** Each is "TASK_ID:PORT". */
  readonly removedPorts: readonly string[];
  readonly runsProxy: boolean;
  /** Unset if they are unchanged. */
  readonly proxy?: ProxyOptions;
  readonly updatedRoutes: readonly ServiceRoutes[];
  /** Service IDs. */
  readonly removedRoutes: readonly string[];
  readonly updatedBackends: readonly ServiceBackends[];
  /** Service IDs. */
  readonly removedBackends: readonly string[];
}

/** A port of a task, listed from the task's assignment until it ends. */
export interface RoutedPort {
  readonly taskId: string;
  /** The port the container listens on. */
  readonly port: number;
  /** The port at the node's mesh address that leads to it. Unique on the node. */
  readonly meshPort: number;
  /** The task is on the host's network. */
  readonly onHost: boolean;
}

export interface ProxyOptions {
  /** As in ProxySettings. */
  readonly trustedProxies: readonly string[];
  readonly accessLog: boolean;
  /** As in ProxyKeys. */
  readonly acmeThumbprint?: string;
  /** Unset if the dashboard has no route. */
  readonly dashboard?: DashboardRoute;
  /** As in ProxySettings. */
  readonly proxyProtocolFrom?: AddressRanges;
  /** The node drains or shuts down, so load balancers should send it no new connections. */
  readonly leaving?: boolean;
  /** Unset if no stack is in maintenance. */
  readonly maintenances?: ProxyMaintenances;
}

export interface ProxyMaintenances {
  readonly items: readonly ProxyMaintenance[];
}

export interface ProxyMaintenance {
  readonly stack: string;
  readonly maintenance: Maintenance;
}

export interface DashboardRoute {
  readonly route: Route;
  /** The managers that are not down, ordered by node ID. */
  readonly backends: readonly DashboardBackend[];
  /** The cluster's root certificates, in PEM. */
  readonly rootsPem: string;
}

export interface DashboardBackend {
  readonly nodeId: string;
  /** Underlay IPv4. */
  readonly address: string;
}

/** Routes of a service that have the same backends. */
export interface ServiceRoutes {
  /** A service's further groups of routes have "/" and a number appended. */
  readonly serviceId: string;
  readonly serviceName: string;
  readonly routes: readonly Route[];
  /** The service's stack, while that is in maintenance. */
  readonly maintenanceStack?: string;
}

export interface ServiceBackends {
  /** As in ServiceRoutes. */
  readonly serviceId: string;
  /** The ports that the routes lead to. */
  readonly ports: readonly number[];
  /** The tasks that receive new requests, ordered by ID. */
  readonly tasks: readonly RoutedTask[];
  /** Unset if there are none. */
  readonly lostTasks?: LostTasks;
}

/** Tasks that are not listed, and whose node is down. Proxies end the requests that they have. */
export interface LostTasks {
  /** Each has weight 0, and the mesh ports of all its open ports. */
  readonly tasks: readonly RoutedTask[];
}

export interface RoutedTask {
  readonly taskId: string;
  readonly nodeId: string;
  /** From 0 to 10,000. */
  readonly weight: number;
  /** The `mesh_port` for each of `ports`. It leads to a route's former port while the task serves the route there. */
  readonly meshPorts: readonly number[];
}

/**
 * A change to the keys and password files of a proxy node. It takes effect with the next network state or change. A
 * session starts from none, and a large change spans several messages.
 */
export interface ProxyCredentialsChange {
  readonly updatedCertificates: readonly HostCertificate[];
  readonly removedHosts: readonly string[];
  readonly updatedPasswordFiles: readonly PasswordFile[];
  readonly removedSecretIds: readonly string[];
}

export interface HostCertificate {
  readonly host: string;
  readonly chainPem: string;
  readonly keyPem: string;
}

export interface PasswordFile {
  readonly secretId: string;
  /** Base64. */
  readonly data: string;
}

/**
 * The node's proxy follows this version of the network state, or cannot run at all. It is separate from
 * NetworkAcknowledgement, so that a slow proxy delays only tasks with routes. Sent again when the tasks change.
 */
export interface ProxyAcknowledgement {
  readonly version: number;
  /** Tasks that receive no new requests, but have some in flight. At most 10,000. */
  readonly drainingTaskIds: readonly string[];
  /** The proxy follows a change of maintenance that is not on the node's disk, so a restart of the worker could undo it. */
  readonly maintenanceUnsaved?: boolean;
}
