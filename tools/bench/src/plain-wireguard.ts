import { eventually, type LabHost } from '@skep/testing';
import { enterTask, type RunningTask } from './bench-cluster.ts';
import { mustExec } from './snat-mesh.ts';

/** Beside the cluster's own ports. */
const PORT = 7_796;
const ADDRESSES = ['10.195.1.1', '10.195.1.2'] as const;
/** The most that fits a link of 1,500 bytes, as for Skep's own devices. */
const MTU_BYTES = 1_440;
const START_TIMEOUT_MS = 10_000;

interface End {
  readonly task: RunningTask;
  readonly device: string;
  readonly publicKey: string;
}

/**
 * Connects two containers by WireGuard alone. Each gets the device in its own network, so that no bridge, VXLAN or rule
 * is on the way. Returns the server's address, and which implementation this machine has.
 */
export async function startPlainWireguard(
  client: RunningTask,
  server: RunningTask,
): Promise<{ readonly address: string; readonly kind: string }> {
  const [from, to] = [await createEnd(client), await createEnd(server)];
  await connect(from, to, ADDRESSES[0]);
  await connect(to, from, ADDRESSES[1]);
  const link = await server.node.host.exec([...enterTask(server), 'ip', '-d', 'link', 'show', to.device]);
  return { address: ADDRESSES[1], kind: link.stdout.includes(' tun ') ? 'wireguard-go' : 'kernel WireGuard' };
}

async function createEnd(task: RunningTask): Promise<End> {
  const { host } = task.node;
  // Userspace WireGuard has a socket of this name, which all hosts of the lab share.
  const device = `bench-${task.pid}`;
  if ((await host.exec(['ip', 'link', 'add', device, 'type', 'wireguard'])).code !== 0) {
    await host.spawn(['wireguard-go', '--foreground', device], { what: 'wireguard-go', env: { LOG_LEVEL: 'silent' } });
  }
  await eventually(() => mustExec(host, ['wg', 'show', device]), { timeoutMs: START_TIMEOUT_MS, what: device });
  await mustExec(host, ['sh', '-c', `wg genkey | wg set ${device} listen-port ${PORT} private-key /dev/stdin`]);
  return { task, device, publicKey: await publicKeyOf(host, device) };
}

async function publicKeyOf(host: LabHost, device: string): Promise<string> {
  return (await host.exec(['wg', 'show', device, 'public-key'])).stdout.trim();
}

async function connect({ task, device }: End, peer: End, address: string): Promise<void> {
  const { host } = task.node;
  const endpoint = `${peer.task.node.host.address}:${PORT}`;
  await mustExec(host, ['wg', 'set', device, 'peer', peer.publicKey, 'endpoint', endpoint, 'allowed-ips', '0.0.0.0/0']);
  await mustExec(host, ['ip', 'link', 'set', device, 'mtu', String(MTU_BYTES)]);
  await mustExec(host, ['ip', 'link', 'set', device, 'netns', String(task.pid)]);
  await mustExec(host, [...enterTask(task), 'ip', 'address', 'add', `${address}/24`, 'dev', device]);
  await mustExec(host, [...enterTask(task), 'ip', 'link', 'set', device, 'up']);
}
