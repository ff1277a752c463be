import type { IprouteHost } from '@skep/adapter-iproute';
import type { NetworkProbeReport, ProbeNetwork } from '@skep/contracts';
import type { Clock, PacketFilter } from '@skep/ports';
import type { ContainerDoctor } from './container-doctor.ts';
import { MESH_DEVICE, WIREGUARD_PREFIX } from '../model/data-plane-names.ts';
import type { EncryptionPlane } from '../encryption/encryption-plane.ts';
import { findSilentTunnels } from '../encryption/tunnel-probe.ts';
import type { FilterPlane } from '../filter/filter-plane.ts';
import { NetworkProbe, type ProbeOrigin } from './network-probe.ts';
import {
  acceleratorFindings,
  type AgentFacts,
  findOnNode,
  type NodeDiagnosis,
  tunnelFindings,
} from './node-diagnosis.ts';

/** Start of the comments of the rules that stand for the time of a diagnosis, and the time to take them away. */
const PROBE_RULE_PREFIX = 'skep-probe-';
const PROBE_CLEANUP_MS = 5_000;

export interface NetworkDoctorDependencies {
  readonly host: IprouteHost;
  readonly filter: PacketFilter;
  readonly clock: Clock;
  readonly filterPlane: FilterPlane;
  readonly containerDoctor: ContainerDoctor;
  readonly encryption: Pick<EncryptionPlane, 'destinations'>;
  /** What the agent knows at this moment. */
  readonly facts: () => AgentFacts & ProbeOrigin & { readonly underlayMtuBytes: number };
}

const INPUT_CHAIN = { program: 'iptables', chain: 'INPUT' } as const;

/** This node's part in a diagnosis of the cluster's network. */
export class NetworkDoctor {
  private readonly parts: NetworkDoctorDependencies;

  constructor(parts: NetworkDoctorDependencies) {
    this.parts = parts;
  }

  /** Takes as long as the request says; see NetworkProbe. */
  async probe(request: ProbeNetwork, signal: AbortSignal): Promise<NetworkProbeReport> {
    const { host, clock, facts } = this.parts;
    const { port, durationMs, targets } = request;
    const opening = (name: string, device: string, protocol: 'udp' | 'tcp') => ({
      comment: `${PROBE_RULE_PREFIX}${name}`,
      match: ['-i', device, '-p', protocol, '--dport', String(port), '-j', 'ACCEPT'],
    });
    const openings = [
      opening('udp', MESH_DEVICE, 'udp'),
      opening('tcp', MESH_DEVICE, 'tcp'),
      opening('tunnel', `${WIREGUARD_PREFIX}+`, 'udp'),
    ];
    // A firewall that lets nobody in from a device it does not know says nothing of the tunnels.
    await host.ensureChainRules(INPUT_CHAIN, PROBE_RULE_PREFIX, openings, signal);
    try {
      const tunnels = this.parts.encryption.destinations;
      const destinations = new Map(
        targets.flatMap(({ nodeId }) => {
          const address = tunnels?.get(nodeId);
          return address === undefined ? [] : [[nodeId, address] as const];
        }),
      );
      const silent = findSilentTunnels({ destinations, port, durationMs }, clock, signal);
      const inContainers = this.parts.containerDoctor.diagnose(request, signal);
      const diagnose = async (): Promise<NodeDiagnosis> => {
        const silentIds = new Set(await silent);
        const behind = targets.filter(({ nodeId }) => silentIds.has(nodeId));
        const diagnosis = await this.diagnose(signal);
        const tunnels = tunnelFindings(behind, facts().vxlanPort);
        return { ...diagnosis, findings: [...diagnosis.findings, ...tunnels, ...(await inContainers)] };
      };
      return await new NetworkProbe(clock, request, facts()).run(diagnose, signal);
    } finally {
      await host.removeChainRules(INPUT_CHAIN, PROBE_RULE_PREFIX, AbortSignal.timeout(PROBE_CLEANUP_MS));
    }
  }

  private async diagnose(signal: AbortSignal): Promise<NodeDiagnosis> {
    const { host, filter, filterPlane, facts } = this.parts;
    const { found, wanted } = await filterPlane.digests(signal);
    const findings = [
      ...(await findOnNode(facts(), { host, filter }, signal)),
      ...acceleratorFindings(filterPlane.accelerator.problem),
    ];
    const { underlayMtuBytes } = facts();
    return { findings, rulesDigest: found, wantedRulesDigest: wanted, underlayMtuBytes };
  }
}
