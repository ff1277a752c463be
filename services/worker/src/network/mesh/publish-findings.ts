import type { SocketOwner } from '@skep/adapter-iproute';
import type { PublishFinding } from '@skep/contracts';
import { describeOwner } from './host-port-holders.ts';
import type { PortObstacle } from './published-ports.ts';

/** Findings that a node tells of; more of them say nothing new. */
export const PUBLISH_FINDINGS_MAX = 100;

/** One sentence for people: what is in the way, and what follows from it. */
export function toPublishFinding(
  { code, port, listener }: PortObstacle,
  owner: SocketOwner | undefined,
): PublishFinding {
  const { serviceId, protocol, publishedPort } = port;
  const where = listener === undefined || listener.address === '0.0.0.0' ? 'this node' : `${listener.address} here`;
  const holder = describeOwner(owner);
  const name = `${publishedPort}/${protocol}`;
  const messages: Record<PortObstacle['code'], string> = {
    'port-held': `Port ${name} is held by ${holder}, so it is not published on ${where}.`,
    'late-listener': `Port ${name} is open on ${where}: ${holder}, which began to listen later, gets none of its connections.`,
    'address-absent': `No device of this node has ${port.hostAddress}, so port ${name} is not open here.`,
    'interface-absent': `This node has no device ${port.hostInterface} with an IPv4 address, so port ${name} is not open here.`,
    'sctp-unsupported': `The kernel of this node cannot translate SCTP, so port ${name} is not published here.`,
  };
  return { serviceId, protocol, publishedPort, code, message: messages[code] };
}

const REMEDIES: Readonly<Record<PortObstacle['code'], string>> = {
  'port-held': 'Stop the process that has the port, or publish another port.',
  'late-listener': 'Have the process listen on another port, or publish another one.',
  'address-absent': 'Give a device of the node that address, or publish the port on another address.',
  'interface-absent':
    'Give the node a device of that name with an IPv4 address, or publish the port on another device.',
  'sctp-unsupported': 'Run a kernel that tracks SCTP (NF_CT_PROTO_SCTP), or publish the port by TCP or UDP.',
};

/** What to do about each of the findings, by its code. */
export const PUBLISH_REMEDIES: ReadonlyMap<string, string> = new Map(Object.entries(REMEDIES));
