/** A network device as the kernel has it. */
export interface ObservedLink {
  readonly name: string;
  /** Its interface index within its network namespace. */
  readonly index: number;
  /** `bridge`, `vxlan`, `veth`...; empty for a physical device. */
  readonly kind: string;
  readonly mac: string;
  readonly mtuBytes: number;
  readonly isUp: boolean;
  /** The bridge it is a port of. */
  readonly master?: string;
  /** Set for a veth device whose other end is in another network namespace. */
  readonly isPeerElsewhere?: true;
  readonly vxlan?: {
    readonly vni: number;
    readonly local: string;
    readonly port: number;
    readonly learns: boolean;
    readonly proxies: boolean;
  };
  /** For bridges, whether frames pass through iptables regardless of the global sysctl. */
  readonly callsIptables?: boolean;
  /** The same for ip6tables. */
  readonly callsIp6tables?: boolean;
  /** Set for a port of a bridge. */
  readonly port?: { readonly hairpin: boolean; readonly learns: boolean; readonly isolated: boolean };
}

/** A container's end of a veth pair whose other end is on the host. */
export interface ContainerDevice {
  readonly name: string;
  /** The interface index of its peer on the host. */
  readonly peerIndex: number;
  readonly mtuBytes: number;
  /** IPv4 addresses. */
  readonly addresses: readonly string[];
}

export interface ObservedAddress {
  readonly device: string;
  /** An IPv4 address, or an IPv6 address with global scope. */
  readonly address: string;
  readonly prefixLength: number;
}

/** A static entry of a forwarding database. Learned entries and a device's own are omitted. */
export interface ForwardingEntry {
  readonly device: string;
  readonly mac: string;
  /** `tunnel`: the VXLAN device's own table, which has the remote node. `bridge`: the table of its bridge. */
  readonly table: 'tunnel' | 'bridge';
  /** The remote node's underlay address. Empty in the bridge's table. */
  readonly destination: string;
}

/** A permanent entry of the neighbour table. */
export interface Neighbour {
  readonly device: string;
  readonly address: string;
  readonly mac: string;
}

export interface ObservedRoute {
  readonly destination: string;
  readonly gateway: string;
  readonly device: string;
  readonly table: string;
}

/** A policy rule in the syntax of `ip rule add`, with a selector like "fwmark 0xd000002/0xff00ffff lookup 4098". */
export interface PolicyRule {
  readonly preference: number;
  readonly selector: string;
}

/** A listening TCP socket or an unconnected UDP socket. */
export interface Listener {
  readonly protocol: 'tcp' | 'udp';
  /** An address of the requested family. "0.0.0.0" or "::" is the wildcard. */
  readonly address: string;
  readonly port: number;
  /** The socket's inode, or 0 if the kernel reports none. */
  readonly inode: number;
}

/** A process of this machine. */
export interface SocketOwner {
  readonly pid: number;
  /** As the kernel knows it: the first 15 bytes of the program's name. */
  readonly name: string;
}
