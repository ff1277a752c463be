// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { ProxySettings, Route } from './routes.ts';

export interface ProxyMethods {
  /**
   * Replaces the settings. FAILED_PRECONDITION if port 80 or 443 is published, or a test record fails with new DNS
   * settings. ABORTED if the cluster has changed since `version_index`. Callers: admins.
   */
  readonly updateProxy: Rpc<'one-one', UpdateProxyRequest, UpdateProxyResponse>;
  /** Callers: viewers. */
  readonly getProxy: Rpc<'one-one', GetProxyRequest, GetProxyResponse>;
  /** Ordered by host and path. Callers: viewers. */
  readonly listRoutes: Rpc<'one-one', ListRoutesRequest, ListRoutesResponse>;
  /**
   * Has the leader order a host's certificate now, without waiting for the order. NOT_FOUND if no route has the host.
   * FAILED_PRECONDITION if it needs no order, or the proxy is disabled. RESOURCE_EXHAUSTED if the authority's limits
   * allow none yet. Callers: admins.
   */
  readonly retryCertificate: Rpc<'one-one', RetryCertificateRequest, RetryCertificateResponse>;
}

export interface RetryCertificateRequest {
  /** The host of a route. */
  readonly name: string;
}

export interface RetryCertificateResponse {
  /** An order was already in progress, and nothing has changed. */
  readonly wasOrdering: boolean;
}

export interface UpdateProxyRequest {
  readonly settings: ProxySettings;
  /** From GetProxyResponse. */
  readonly versionIndex: number;
}

export interface UpdateProxyResponse {
  readonly warnings: readonly string[];
}

export type GetProxyRequest = Readonly<Record<never, never>>;

export interface GetProxyResponse {
  /** Unset if the proxy has never been enabled. */
  readonly settings?: ProxySettings;
  /** The cluster's version. */
  readonly versionIndex: number;
  /** The nodes that should run a proxy, ordered by host name. */
  readonly nodes: readonly ProxyNode[];
  /** The root certificate of routes with internal TLS, in PEM. Empty until the proxy is enabled. */
  readonly internalCa: string;
}

export interface ProxyNode {
  readonly nodeId: string;
  readonly hostname: string;
  readonly address: string;
  /** Why the node serves no routes, or not the current ones. Empty if it does. */
  readonly problem: string;
  /** The node has not yet reported on its proxy. `problem` then says so. */
  readonly starting: boolean;
}

export type ListRoutesRequest = Readonly<Record<never, never>>;

export interface ListRoutesResponse {
  readonly routes: readonly RouteStatus[];
  readonly proxyEnabled: boolean;
}

export interface RouteStatus {
  readonly route: Route;
  /** Both are empty for the dashboard's route. */
  readonly serviceId: string;
  readonly serviceName: string;
  /** Empty outside a stack. */
  readonly stack: string;
  /** Tasks that receive requests, and tasks that should. */
  readonly healthyBackends: number;
  readonly desiredBackends: number;
  readonly certificate: CertificateStatus;
  /** Set while its stack is in maintenance. */
  readonly maintenance?: boolean;
}

export type CertificateState =
  /** The route serves plain HTTP. */
  | 'none'
  /** There is no certificate yet. */
  | 'pending'
  | 'valid'
  | 'expired';

export interface CertificateStatus {
  readonly state: CertificateState;
  /** Unset without a certificate. */
  readonly expiresAtMs?: number;
  /** Why the last attempt to get or renew it failed. Empty if it did not. */
  readonly error: string;
  /** When the leader tries again after a failure. */
  readonly retryAtMs?: number;
}
