// Generated from proto/ by `npm run contracts`. Do not edit.

export interface Routes {
  readonly items: readonly Route[];
}

/** Where a route's certificate comes from. All routes of a host must agree. */
export type RouteTls =
  /** Ordered from the cluster's ACME authority. */
  | 'acme'
  /** Issued by the cluster's own authority for routes. */
  | 'internal'
  /** Read from the route's secrets. */
  | 'secret'
  /** Plain HTTP. */
  | 'off';

/** How the proxy talks to tasks. It can gain no member, because released clients refuse one that they do not know. */
export type RouteProtocol =
  /** HTTP/1.1, with WebSocket. */
  | 'http'
  /** HTTP/2, as gRPC needs. */
  | 'h2c';

/** Sends the requests for a host and a path to a service. An exact host wins over a wildcard, and then the longest path. */
export interface Route {
  /** A lower-case DNS name in ASCII. It may start with "*.", for one label, which with ACME needs a DNS zone. */
  readonly host: string;
  /** A prefix of whole path segments, such as "/api". Empty for all paths. */
  readonly path: string;
  /** The port that the container listens on. Default: 80. */
  readonly port?: number;
  /** Default: secret if the route has a certificate's secret, and otherwise acme. */
  readonly tls?: RouteTls;
  /** The certificate chain, in PEM. */
  readonly certificate?: RouteSecret;
  /** The private key, in PEM. Default: it is in the certificate's secret. */
  readonly key?: RouteSecret;
  /** Default: http. */
  readonly protocol?: RouteProtocol;
  /** Removes `path` from the request's path. */
  readonly stripPrefix: boolean;
  /** A host to redirect to permanently, with the same path and query. No request then reaches the service. */
  readonly redirectTo?: string;
  /** IPv4 and IPv6 addresses or CIDRs of the clients that may use the route. Empty allows all. */
  readonly allowedAddresses: readonly string[];
  /** Lines of USER:HASH, as "htpasswd -B" writes them. Clients must log in as one of these users. */
  readonly basicAuth?: RouteSecret;
  /** The name of a cookie that keeps a client with one task. */
  readonly stickyCookie?: string;
  /** How long a task may be silent before or during a response. Default: 60 s. */
  readonly responseTimeoutMs?: number;
  /** How long a WebSocket or a gRPC stream may be silent. Default: 1 h. */
  readonly idleTimeoutMs?: number;
  /** Matches `path` alone, or "/" if that is empty, and nothing below it. */
  readonly exact?: boolean;
  /** Responses over HTTPS tell browsers to use only HTTPS for the host, for a year. */
  readonly hsts?: boolean;
  /** The proxy speaks HTTP/1.1 over TLS to tasks, and does not verify their certificates. Users write "protocol=https". */
  readonly backendTls?: boolean;
  /** The path that the proxy requests from the route's service before and after a release. Default: `path`, or "/". */
  readonly checkPath?: string;
  /** Unset if the proxy changes nothing. */
  readonly responses?: RouteResponses;
}

/** What the proxy changes in a route's responses. */
export interface RouteResponses {
  /** Compresses text with gzip for the clients that accept it. */
  readonly compress: boolean;
  /** At most 20, each with another name. */
  readonly headers: readonly RouteHeader[];
}

/** Replaces every header of this name, in any case. */
export interface RouteHeader {
  readonly name: string;
  /** Printable ASCII. Unset removes the header. */
  readonly value?: string;
}

/** Makes a stack's routes answer 503. */
export interface Maintenance {
  /** HTML of at most 24 KiB. Empty for the default page. */
  readonly page: string;
  /** IPv4 and IPv6 addresses or CIDRs of the clients that are served as usual. */
  readonly allowedAddresses: readonly string[];
  /** No request reaches the stack's tasks, and those in flight are ended after 10 s. An upgrade sets it before its backup. */
  readonly drains?: boolean;
}

export interface RouteSecret {
  /** ID or name of the secret in a request; its ID in a stored object. */
  readonly source: string;
  /** The name of the secret. Set by the managers. */
  readonly name: string;
}

/** The cluster's proxy. */
export interface ProxySettings {
  /** While false, the settings and certificates are kept, and no node runs a proxy. */
  readonly enabled: boolean;
  /** The contact address of the ACME account. Can be empty. */
  readonly email: string;
  /** The URL of the ACME directory. Default: Let's Encrypt's. */
  readonly acmeDirectory?: string;
  /** PEM certificates to trust for the directory's HTTPS. Default: the system's. */
  readonly acmeCa?: string;
  /** Placement constraints that select the proxy nodes. Empty selects all. */
  readonly constraints: readonly string[];
  /** Addresses or CIDRs of proxies in front of the cluster, whose X-Forwarded-* headers are believed. */
  readonly trustedProxies: readonly string[];
  /** Whether proxy nodes log every request. */
  readonly accessLog: boolean;
  /** How long a task that is to stop may take to finish its requests. Default: 30 s. */
  readonly drainTimeoutMs?: number;
  /**
   * A route to the managers' dashboard. It has no path. Its port is the managers' dashboard port, by default the
   * leader's.
   */
  readonly dashboard?: Route;
  /**
   * Load balancers whose connections may start with a PROXY protocol header. An update without it keeps the stored
   * list, as one without the dashboard's `hsts` keeps that.
   */
  readonly proxyProtocolFrom?: AddressRanges;
  /** An update without it keeps the stored settings, and one without zones removes them. */
  readonly dns?: DnsSettings;
}

/** Which hosts the ACME authority validates by DNS-01, and how the leader publishes their records. */
export interface DnsSettings {
  /** Lower-case DNS names. Each includes all names below it. */
  readonly zones: readonly string[];
  /** "cloudflare", or the URL of a server that takes POST /present and /cleanup. */
  readonly provider: string;
  /** Holds Cloudflare's API token, or USER:PASSWORD for a URL. */
  readonly secret?: RouteSecret;
}

export interface AddressRanges {
  /** IPv4 and IPv6 addresses or CIDRs. */
  readonly items: readonly string[];
}
