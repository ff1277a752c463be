import { DEFAULT_RESERVED_RANGES } from '@skep/objects';
import type { FilterTable } from '@skep/ports';
import { renderEncryptionTable } from '../encryption/render-encryption-table.ts';
import { renderContainerTimeouts, renderHostTimeouts } from '../filter/attempt-timeout.ts';
import { renderIpv6GatewayTable } from '../filter/render-ipv6-gateway-table.ts';
import { renderVipTable, type VirtualAddress } from '../filter/render-vip-table.ts';
import { planFirewall } from '../host/firewall-plan.ts';
import { renderRoutedIsolation } from '../host/render-isolation-tables.ts';
import type { MeshPort } from '../mesh/mesh-port.ts';
import { renderGuardTable, renderMeshTable } from '../mesh/render-mesh-table.ts';
import { type AddressFamily, IPV4, IPV6 } from '../model/address-family.ts';
import { bridgeName, ISOLATION_TABLE, VIRTUAL_ADDRESS_TABLE } from '../model/data-plane-names.ts';
import { plainGateway } from '../model/gateways.ts';

const VXLAN_PORT = 7789;
const GATEWAY = plainGateway({ ...DEFAULT_RESERVED_RANGES, gateway: '192.0.2.0/24' });
const OVERLAY_BRIDGE = bridgeName('sample');

/** Tables that the worker's own renderers make for an imaginary node, to try on a real kernel. */
export interface RuleSample {
  /** Completes the phrase "the rules for". */
  readonly purpose: string;
  readonly tables: readonly FilterTable[];
  /** What does not work without these rules. Absent if no task can start without them. */
  readonly loss?: string;
}

export function sampleTables(hasIpv6: boolean): RuleSample[] {
  const guard = renderGuardTable({
    nodeAddress: addressOf(IPV4, 10),
    vxlanPort: VXLAN_PORT,
    peerAddresses: [addressOf(IPV4, 11)],
    nameAddresses: [GATEWAY.address],
  });
  const isolation: FilterTable = { family: 'inet', name: ISOLATION_TABLE, body: renderRoutedIsolation() };
  const ipv6: RuleSample = {
    purpose: 'IPv6',
    tables: [meshTable(IPV6), vipTable(IPV6), renderIpv6GatewayTable([OVERLAY_BRIDGE])],
    loss: 'Networks with IPv6 do not work on this node.',
  };
  return [
    { purpose: 'the host and its containers', tables: [guard, isolation, meshTable(IPV4), vipTable(IPV4)] },
    ...(hasIpv6 ? [ipv6] : []),
    {
      purpose: 'encrypted networks',
      tables: [renderEncryptionTable('sample', VXLAN_PORT, [4097, 4098])],
      loss: 'Their tasks do not start on this node.',
    },
    {
      purpose: 'connection timeouts',
      tables: [renderHostTimeouts([GATEWAY]), { ...renderContainerTimeouts(), name: 'skep_container' }],
      loss: 'Connections to a failed replica recover slowly, and half-closed ones are lost after 60 s of silence.',
    },
  ];
}

/** The commands for an iptables filter table that has no rules yet. */
export function sampleFirewallCommands(): string[][] {
  return planFirewall('', {
    gateways: [GATEWAY],
    overlayBridges: [OVERLAY_BRIDGE],
    hasMesh: true,
    vxlanPort: VXLAN_PORT,
  });
}

/** With one port of each kind, since each is rendered differently. */
function meshTable(family: AddressFamily): FilterTable {
  const nodeAddress = addressOf(family, 10);
  const even: MeshPort = {
    protocol: 'tcp',
    publishedPort: 80,
    targetPort: 8080,
    localBackends: [{ taskId: 'a', weight: 1, address: addressOf(family, 2) }],
    remoteBackends: [{ taskId: 'b', weight: 1, meshIndex: 2 }],
    staysWithClient: false,
  };
  const ports: MeshPort[] = [
    even,
    { ...even, publishedPort: 81, remoteBackends: [{ taskId: 'b', weight: 3, meshIndex: 2 }] },
    { ...even, publishedPort: 82, protocol: 'udp', staysWithClient: true },
    { ...even, publishedPort: 83, binding: { addresses: [nodeAddress] } },
    { ...even, publishedPort: 84, binding: { addresses: [nodeAddress], device: 'eth0' } },
    { ...even, publishedPort: 85, relay: { address: addressOf(family, 1), port: 40_000 } },
    { ...even, publishedPort: 86, localBackends: [], remoteBackends: [] },
  ];
  return renderMeshTable(
    {
      nodeAddress,
      peers: [{ meshIndex: 2, address: addressOf(family, 11) }],
      ports,
      gatewaySubnets: [`${addressOf(family, 0)}/${family.name === 'ip' ? 24 : 64}`],
      seesBridgedFrames: true,
      meshMtuBytes: 1450,
      specificListeners: [{ protocol: 'tcp', address: addressOf(family, 12), port: 80 }],
    },
    family,
  );
}

function vipTable(family: AddressFamily): FilterTable {
  const backends = [addressOf(family, 2), addressOf(family, 3)];
  const services: VirtualAddress[] = [
    { address: addressOf(family, 20), backends },
    { address: addressOf(family, 21), backends, balancing: { weights: [1, 3], sessionAffinity: 'none' } },
    {
      address: addressOf(family, 22),
      backends,
      balancing: { weights: [], sessionAffinity: 'client-address' },
    },
    { address: addressOf(family, 23), backends: [] },
  ];
  return { family: family.name, name: VIRTUAL_ADDRESS_TABLE, body: renderVipTable(services, 'sample', family) };
}

/** An address from the ranges reserved for documentation. */
function addressOf(family: AddressFamily, index: number): string {
  return family.name === 'ip' ? `192.0.2.${index}` : `2001:db8::${index}`;
}
