import type { SocketOwner } from '@skep/adapter-iproute';
import type { PublishFinding } from '@skep/contracts';
import { describeOwner } from './host-port-holders.ts';
import type { PortObstacle } from './published-ports.ts';

/** The most findings that a node reports. Further ones would add nothing new. */
export const PUBLISH_FINDINGS_MAX = 100;

/** Describes an obstacle and its consequence in one sentence for users. */
export function toPublishFinding(
  { code, port, listener }: PortObstacle,
  owner: SocketOwner | undefined,
): PublishFinding {
  const { serviceId, protocol, publishedPort } = port;
  const where =
    listener === undefined || listener.address === '0.0.0.0' ? 'this node' : `${listener.address} of this node`;
  const holder = describeOwner(owner);
  const name = `${publishedPort}/${protocol}`;
  const messages: Record<PortObstacle['code'], string> = {
    'port-held': `Port ${name} is in use by ${holder}, so it is not published on ${where}.`,
    'late-listener':
      `Port ${name} is published on ${where}, so ${holder}, ` + 'which started listening later, gets no connections.',
    'address-absent':
      `No interface of this node has the address ${port.hostAddress}, ` + `so port ${name} is not published here.`,
    'interface-absent':
      `This node has no interface ${port.hostInterface} with an IPv4 address, ` +
      `so port ${name} is not published here.`,
    'sctp-unsupported': `The kernel of this node cannot translate SCTP, so port ${name} is not published here.`,
  };
  return { serviceId, protocol, publishedPort, code, message: messages[code] };
}

const REMEDIES: Readonly<Record<PortObstacle['code'], string>> = {
  'port-held': 'Stop the process that uses the port, or publish another port.',
  'late-listener': 'Make the process listen on another port, or publish another port.',
  'address-absent': 'Add that address to an interface of the node, or publish the port on another address.',
  'interface-absent': 'Add an interface of that name with an IPv4 address, or publish the port on another interface.',
  'sctp-unsupported':
    'Use a kernel with SCTP connection tracking (NF_CT_PROTO_SCTP), or publish the port over TCP or UDP.',
};

/** What to do about each of the findings, by its code. */
export const PUBLISH_REMEDIES: ReadonlyMap<string, string> = new Map(Object.entries(REMEDIES));
