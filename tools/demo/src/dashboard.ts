import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import type { LabCluster } from '@skep/testing';

/** Runs inside the lab, and relays a unix socket to a TCP port. */
const RELAY = `
const [, path, host, port] = process.argv;
const { pipeline } = require('node:stream');
const net = require('node:net');
net.createServer((socket) => pipeline(socket, net.connect(port, host), socket, () => {})).listen(path);`;

/** Prints a login link, and serves it until `interrupted`. The lab's network is not routed, so it is on loopback. */
export async function offerDashboard(cluster: LabCluster, interrupted: Promise<void>): Promise<void> {
  const link = new URL(await cluster.mustSwarmctl(['dashboard']));
  const { host, hostname, port } = link;
  const socketPath = `${cluster.client.directory}/dashboard.sock`;
  await cluster.client.spawn([process.execPath, '--eval', RELAY, socketPath, hostname, port]);
  const server = createServer((socket) => pipeline(socket, connect(socketPath), socket, () => undefined));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  link.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  console.log(`
Open the dashboard. The browser will warn, because the cluster signs its own certificates.

  ${link.href}

The link works once. For another, run "swarmctl dashboard" and replace ${host} with ${link.host}.`);
  await interrupted;
  server.close();
}
