import type { IprouteHost } from '@skep/adapter-iproute';
import type { NetworkFinding, NetworkProbeReport, ProbeNetwork, TunnelReport } from '@skep/contracts';
import type { Clock, Logger, PacketFilter } from '@skep/ports';
import { BoundedChecks, reportLimitMs } from './bounded-checks.ts';
import type { ContainerDoctor } from './container-doctor.ts';
import type { EncryptionPlane } from '../encryption/encryption-plane.ts';
import { probeSparePort } from '../encryption/spare-port-probe.ts';
import { findSilentTunnels } from '../encryption/tunnel-probe.ts';
import type { FilterPlane } from '../filter/filter-plane.ts';
import { NetworkProbe, type ProbeOrigin } from './network-probe.ts';
import { acceleratorFindings, type AgentFacts, agentFindings, findOnNode, tunnelFindings } from './node-diagnosis.ts';
import { ProbeOpenings } from './probe-openings.ts';

/** The longest wait for opening the firewall. It is short, because the other nodes have already started to probe. */
const OPENING_LIMIT_MS = 3_000;
/** How long after the request a node waits for a peer's probes: that peer's firewall, and two rounds of probes. */
const PATIENCE_MS = OPENING_LIMIT_MS + 400;

export interface NetworkDoctorDependencies {
  readonly host: IprouteHost;
  readonly filter: PacketFilter;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly filterPlane: FilterPlane;
  readonly containerDoctor: ContainerDoctor;
  readonly encryption: Pick<EncryptionPlane, 'destinations' | 'slots' | 'handshakes'>;
  /** What the agent knows at this moment. */
  readonly facts: () => AgentFacts &
    ProbeOrigin & { readonly underlayMtuBytes: number; readonly tunnelsToAll: boolean };
}

/** This node's part in a diagnosis of the cluster's network. */
export class NetworkDoctor {
  private readonly dependencies: NetworkDoctorDependencies;
  private readonly openings: ProbeOpenings;

  constructor(dependencies: NetworkDoctorDependencies) {
    this.dependencies = dependencies;
    this.openings = new ProbeOpenings(dependencies);
  }

  /** Answers within `reportLimitMs`, with the results of the checks that have finished by then. */
  async probe(request: ProbeNetwork, signal: AbortSignal): Promise<NetworkProbeReport> {
    const { host, filter, filterPlane, containerDoctor, clock, facts } = this.dependencies;
    const heardAtMs = Math.round(clock.wallTimeMs());
    const checks = new BoundedChecks(clock, reportLimitMs(request), signal);
    const patientUntilMs = clock.monotonicMs() + PATIENCE_MS;
    await checks.run('the firewall', (within) => this.openings.open(request.port, within), OPENING_LIMIT_MS);
    const probingPaths = checks.run('the paths to other nodes', (within) =>
      new NetworkProbe(clock, request, facts(), patientUntilMs).run(within),
    );
    const probing = Promise.all([
      probingPaths,
      checks.run('the encrypted tunnels', (within) => this.probeTunnels(request, within)),
      checks.run("WireGuard's ports", (within) => this.reportTunnels(request, probingPaths, within)),
    ]);
    const closing = probing.then(() => this.openings.close());
    const [[paths, inTunnels = [], tunnels], inContainers = [], digests, onNode = []] = await Promise.all([
      probing,
      checks.run('the containers', (within) => containerDoctor.diagnose(request, within)),
      checks.run('the loaded rules', (within) => filterPlane.digests(within)),
      checks.run("the node's settings", (within) => findOnNode(facts(), { host, filter }, within)),
      checks.run("the removal of the probes' firewall rules", () => closing),
    ]);
    const ofAgent = [...agentFindings(facts()), ...acceleratorFindings(filterPlane.accelerator.problem)];
    return {
      heardAtMs,
      ...(paths ?? { paths: [], managers: [], checksumErrors: 0 }),
      findings: [...ofAgent, ...onNode, ...inTunnels, ...inContainers, ...checks.findings],
      ...(tunnels && { tunnels }),
      rulesDigest: digests?.found ?? '',
      wantedRulesDigest: digests?.wanted ?? '',
      underlayMtuBytes: facts().underlayMtuBytes,
      answeredAtMs: Math.round(clock.wallTimeMs()),
    };
  }

  private async reportTunnels(
    request: ProbeNetwork,
    probingPaths: Promise<unknown>,
    signal: AbortSignal,
  ): Promise<TunnelReport | undefined> {
    const { encryption, clock, facts } = this.dependencies;
    if (!facts().tunnelsToAll || encryption.destinations === undefined) return undefined;
    const spare = await probeSparePort(request, { ...facts(), slots: encryption.slots, probingPaths }, clock, signal);
    const handshakes = await encryption.handshakes(signal);
    return {
      ...spare,
      handshakes: handshakes.filter((one) => request.targets.some(({ nodeId }) => nodeId === one.nodeId)),
    };
  }

  private async probeTunnels(
    { targets, port, durationMs }: ProbeNetwork,
    signal: AbortSignal,
  ): Promise<NetworkFinding[]> {
    const { encryption, clock, facts } = this.dependencies;
    const destinations = new Map(
      targets.flatMap(({ nodeId }) => {
        const address = encryption.destinations?.get(nodeId);
        return address === undefined ? [] : [[nodeId, address] as const];
      }),
    );
    const silentIds = new Set(await findSilentTunnels({ destinations, port, durationMs }, clock, signal));
    const silent = targets.filter(({ nodeId }) => silentIds.has(nodeId));
    return tunnelFindings(silent, facts().vxlanPort);
  }
}
