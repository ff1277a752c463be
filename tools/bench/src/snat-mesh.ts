import type { LabHost } from '@skep/testing';

/** The tunnel of the source-NAT mesh: its own device, number and port, beside the cluster's. */
const DEVICE = 'bench-snat';
const VNI = 5_000;
const VXLAN_PORT = 7_795;
const INGRESS_ADDRESS = '10.195.0.1';
const TARGET_ADDRESS = '10.195.0.2';
const MTU_BYTES = 1_450;

export interface SnatMesh {
  /** Where the client connects. */
  readonly ingress: LabHost;
  /** Where the container runs. */
  readonly target: LabHost;
  readonly publishedPort: number;
  readonly container: { readonly address: string; readonly port: number };
}

/**
 * A routing mesh as Docker Swarm's, but by nftables since kernels may lack IPVS: the node that is called sends the
 * connection through a tunnel in its own name, and the container's node passes it on. The container sees the node.
 */
export async function startSnatMesh({ ingress, target, publishedPort, container }: SnatMesh): Promise<void> {
  await link(ingress, INGRESS_ADDRESS, target);
  await link(target, TARGET_ADDRESS, ingress);
  await loadTable(ingress, [
    'chain pre { type nat hook prerouting priority -110;',
    `  iifname != "${DEVICE}" tcp dport ${publishedPort} dnat to ${TARGET_ADDRESS}:${publishedPort}`,
    '}',
    'chain post { type nat hook postrouting priority 90;',
    `  oifname "${DEVICE}" ct status dnat masquerade`,
    '}',
  ]);
  await loadTable(target, [
    'chain pre { type nat hook prerouting priority -110;',
    `  iifname "${DEVICE}" tcp dport ${publishedPort} dnat to ${container.address}:${container.port}`,
    '}',
  ]);
}

async function link(host: LabHost, address: string, peer: LabHost): Promise<void> {
  const tunnel = ['id', String(VNI), 'local', host.address, 'remote', peer.address, 'dstport', String(VXLAN_PORT)];
  await mustExec(host, ['ip', 'link', 'add', DEVICE, 'type', 'vxlan', ...tunnel]);
  await mustExec(host, ['ip', 'address', 'add', `${address}/24`, 'dev', DEVICE]);
  await mustExec(host, ['ip', 'link', 'set', DEVICE, 'mtu', String(MTU_BYTES), 'up']);
  for (const direction of ['-i', '-o']) {
    await mustExec(host, ['iptables', '-I', 'DOCKER-USER', direction, DEVICE, '-j', 'ACCEPT']);
  }
}

async function loadTable(host: LabHost, lines: readonly string[]): Promise<void> {
  const text = ['table ip bench_snat {', ...lines, '}', ''].join('\n');
  const result = await host.exec(['nft', '-f', '-'], { input: text });
  if (result.code !== 0) throw new Error(`nft rejected the source-NAT mesh: ${result.stderr}`);
}

/** Runs a command on a host, and throws if it fails. */
export async function mustExec(host: LabHost, argv: readonly string[]): Promise<void> {
  const result = await host.exec(argv);
  if (result.code !== 0) throw new Error(`"${argv.join(' ')}" on ${host.name}: ${result.stderr}`);
}
