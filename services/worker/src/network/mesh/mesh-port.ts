import type { Listener } from '@skep/adapter-iproute';
import type { ProxyProtocol } from '@skep/contracts';

/** A replica behind a published port. */
interface MeshBackend {
  readonly taskId: string;
  readonly weight: number;
}

/** One on this node, by its address on the gateway bridge. */
export interface LocalBackend extends MeshBackend {
  readonly address: string;
}

/** One elsewhere, by the mesh index of its node. */
export interface RemoteBackend extends MeshBackend {
  readonly meshIndex: number;
}

/** Addresses of this node on which alone a port is open. */
export interface PortBinding {
  readonly addresses: readonly string[];
  /** The device that connections from outside must come in by; undefined when any will do. */
  readonly device?: string;
}

/** A port of this node with the places its connections go to. */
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
  /** Socket of the agent that passes connections on to the local replicas in their stead; see PortRelay. */
  readonly relay?: { readonly address: string; readonly port: number };
}

/** A listener that keeps one address to itself; the port stays published on the node's other addresses. */
export type SpecificListener = HostListener;

/** A socket that takes connections or datagrams on this node; "0.0.0.0" or "::" stands for every address. */
export type HostListener = Pick<Listener, 'protocol' | 'address' | 'port'>;

/** A published port whose connections a process forwards. */
export interface RelayedPort {
  readonly publishedPort: number;
  readonly targetPort: number;
  /** Of the header that connections start with; absent: they start with what the client says. */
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
