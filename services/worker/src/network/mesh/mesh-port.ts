import type { Listener } from '@skep/adapter-iproute';
import type { ProxyProtocol } from '@skep/contracts';

/** A replica behind a published port. */
interface MeshBackend {
  readonly taskId: string;
  readonly weight: number;
}

/** A replica on this node, with its address on the gateway bridge. */
export interface LocalBackend extends MeshBackend {
  readonly address: string;
}

/** A replica on another node, with that node's mesh index. */
export interface RemoteBackend extends MeshBackend {
  readonly meshIndex: number;
}

/** Restricts a port to some of this node's addresses. */
export interface PortBinding {
  readonly addresses: readonly string[];
  /** The device on which external connections must arrive. Undefined allows any. */
  readonly device?: string;
}

/** A published port on this node, with its backends. */
export interface MeshPort {
  readonly protocol: 'tcp' | 'udp' | 'sctp';
  readonly publishedPort: number;
  readonly targetPort: number;
  readonly localBackends: readonly LocalBackend[];
  readonly remoteBackends: readonly RemoteBackend[];
  /** Whether connections of one client go to one replica. */
  readonly staysWithClient: boolean;
  /** Undefined: open on every address. */
  readonly binding?: PortBinding;
  /** The relay socket that receives the connections instead of the local replicas. See PortRelays. */
  readonly relay?: { readonly address: string; readonly port: number };
}

/** A local listener on one specific address. The port stays published on the node's other addresses. */
export type SpecificListener = HostListener;

/** A socket that takes connections or datagrams on this node; "0.0.0.0" or "::" stands for every address. */
export type HostListener = Pick<Listener, 'protocol' | 'address' | 'port'>;

/** A published port whose connections a process forwards. */
export interface RelayedPort {
  readonly publishedPort: number;
  readonly targetPort: number;
  /** The version of the PROXY protocol header to prepend. If absent, no header is sent. */
  readonly version?: ProxyProtocol;
  readonly backends: readonly LocalBackend[];
  readonly staysWithClient: boolean;
}

export function hasAnyBackend(port: MeshPort): boolean {
  return port.localBackends.length + port.remoteBackends.length > 0;
}

export function hasLocalBackend(port: MeshPort): boolean {
  return port.localBackends.length > 0;
}
