import type { PublishedPort } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { toPublishFinding } from './publish-findings.ts';

const port: PublishedPort = {
  protocol: 'tcp',
  publishedPort: 8080,
  targetPort: 80,
  serviceId: 'web',
  backends: [],
  hostAddress: '10.0.0.5',
  hostInterface: 'eth1',
};
const everywhere = { protocol: 'tcp', address: '0.0.0.0', port: 8080, inode: 7 } as const;
const here = { ...everywhere, address: '10.0.0.5' };
const nginx = { pid: 12, name: 'nginx' };

describe('the finding for a port that is blocked or contested', () => {
  it.each([
    [
      'port-held',
      everywhere,
      nginx,
      'Port 8080/tcp is in use by nginx (process 12), so it is not published on this node.',
    ],
    [
      'port-held',
      here,
      nginx,
      'Port 8080/tcp is in use by nginx (process 12), so it is not published on 10.0.0.5 of this node.',
    ],
    [
      'port-held',
      here,
      undefined,
      'Port 8080/tcp is in use by another process, so it is not published on 10.0.0.5 of this node.',
    ],
    [
      'late-listener',
      everywhere,
      nginx,
      'Port 8080/tcp is published on this node, so nginx (process 12), ' +
        'which started listening later, gets no connections.',
    ],
    [
      'address-absent',
      undefined,
      undefined,
      'No interface of this node has the address 10.0.0.5, so port 8080/tcp is not published here.',
    ],
    [
      'interface-absent',
      undefined,
      undefined,
      'This node has no interface eth1 with an IPv4 address, so port 8080/tcp is not published here.',
    ],
  ] as const)('%s', (code, listener, owner, message) => {
    const obstacle = { code, port, ...(listener === undefined ? {} : { listener }) };
    expect(toPublishFinding(obstacle, owner)).toEqual({
      serviceId: 'web',
      protocol: 'tcp',
      publishedPort: 8080,
      code,
      message,
    });
  });
});
