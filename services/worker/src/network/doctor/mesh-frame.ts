import { mustExist } from '@skep/base';
import { parseIpv4, type ReservedRanges } from '@skep/objects';
import { MESH_VNI, meshAddress, meshMac } from '../model/data-plane-names.ts';

const VXLAN_HAS_VNI = 0x08;
const ETHERTYPE_IPV4 = 0x0800;
const IPV4_WITHOUT_OPTIONS = 0x45;
const TTL = 64;
const PROTOCOL_UDP = 17;

/** A datagram between the mesh addresses of two nodes, from and to one port. */
export interface MeshDatagram {
  readonly fromMeshIndex: number;
  readonly toMeshIndex: number;
  readonly port: number;
  readonly text: string;
}

/**
 * The VXLAN payload (RFC 7348) that the mesh's device would send for a datagram. A socket can send it along a path that
 * the device does not use yet.
 */
export function encodeMeshFrame(datagram: MeshDatagram, ranges: ReservedRanges): Buffer {
  const { fromMeshIndex, toMeshIndex, port } = datagram;
  const payload = Buffer.from(datagram.text, 'latin1');
  const macOf = (meshIndex: number): Buffer => Buffer.from(meshMac(meshIndex).replaceAll(':', ''), 'hex');
  const addressOf = (meshIndex: number): number => mustExist(parseIpv4(meshAddress(meshIndex, ranges)), 'an address');

  const vxlan = Buffer.alloc(8);
  vxlan.writeUInt8(VXLAN_HAS_VNI, 0);
  vxlan.writeUIntBE(MESH_VNI, 4, 3);

  const ethernet = Buffer.concat([macOf(toMeshIndex), macOf(fromMeshIndex)], 14);
  ethernet.writeUInt16BE(ETHERTYPE_IPV4, 12);

  // IPv4 lets UDP leave its checksum at zero.
  const udp = Buffer.alloc(8);
  udp.writeUInt16BE(port, 0);
  udp.writeUInt16BE(port, 2);
  udp.writeUInt16BE(udp.length + payload.length, 4);

  const ip = Buffer.alloc(20);
  ip.writeUInt8(IPV4_WITHOUT_OPTIONS, 0);
  ip.writeUInt16BE(ip.length + udp.length + payload.length, 2);
  ip.writeUInt8(TTL, 8);
  ip.writeUInt8(PROTOCOL_UDP, 9);
  ip.writeUInt32BE(addressOf(fromMeshIndex), 12);
  ip.writeUInt32BE(addressOf(toMeshIndex), 16);
  ip.writeUInt16BE(checksumOf(ip), 10);

  return Buffer.concat([vxlan, ethernet, ip, udp, payload]);
}

/** The Internet checksum (RFC 1071) of an even number of bytes. */
function checksumOf(header: Buffer): number {
  let sum = 0;
  for (let offset = 0; offset < header.length; offset += 2) sum += header.readUInt16BE(offset);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16);
  return ~sum & 0xffff;
}
