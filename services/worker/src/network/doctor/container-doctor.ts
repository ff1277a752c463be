import { constants, open, stat } from 'node:fs/promises';
import { parseResolvConf } from '@skep/adapter-dns';
import type { IprouteHost } from '@skep/adapter-iproute';
import type { NetworkFinding, NetworkState, ProbeNetwork } from '@skep/contracts';
import type { ReservedRanges } from '@skep/objects';
import type { CommandRunner } from '@skep/ports';
import { type ContainerProbe, nameOfContainer, planContainerProbes, probeFindings } from './container-probe-plan.ts';
import { finding } from './finding.ts';
import { nameAddressesOf } from '../model/gateways.ts';
import { inParallel } from '../model/in-parallel.ts';
import type { LocalContainer, LocalContainers } from '../model/local-containers.ts';
import { probeFromNamespace } from './namespace-probe.ts';

const PROBES_AT_ONCE = 8;
/** Long enough for one retransmission of the first packet. */
const PROBE_TIMEOUT_MS = 1_500;
const RESOLV_CONF_BYTES_MAX = 8_192;

export interface ContainerDoctorDependencies {
  readonly host: Pick<IprouteHost, 'networkNamespace'>;
  readonly commands: CommandRunner;
  readonly containers: Pick<LocalContainers, 'programmed'>;
  /** The state that is currently applied to the kernel. */
  readonly state: () => NetworkState | undefined;
  readonly ranges: ReservedRanges;
  /** Whether its user has mounted a resolv.conf, which Skep leaves alone. */
  readonly hasOwnResolvConf: (container: LocalContainer) => boolean;
}

/** Checks the network as this node's containers see it: their peers on other nodes, names, and isolation. */
export class ContainerDoctor {
  private readonly dependencies: ContainerDoctorDependencies;

  constructor(dependencies: ContainerDoctorDependencies) {
    this.dependencies = dependencies;
  }

  async diagnose({ targets, port }: ProbeNetwork, signal: AbortSignal): Promise<NetworkFinding[]> {
    const { containers, ranges, hasOwnResolvConf } = this.dependencies;
    const state = this.dependencies.state();
    if (state === undefined) return [];
    const running = containers.programmed();
    const nameAddresses = nameAddressesOf(state, ranges);
    const servers = new Map<LocalContainer, string>();
    const problems: string[] = [];
    for (const container of running.filter((one) => !hasOwnResolvConf(one))) {
      try {
        servers.set(container, await readNameserver(container, nameAddresses));
      } catch (error) {
        if (await this.isRunning(container))
          problems.push(`${nameOfContainer(container)}: ${(error as Error).message}`);
      }
    }
    const findings = resolvConfFindings(problems);
    const probes = planContainerProbes(state, running, new Set(targets.map(({ nodeId }) => nodeId)));
    await inParallel(probes, PROBES_AT_ONCE, async (probe) => {
      const found = await this.run(probe, port, servers.get(probe.source), signal);
      if (await this.isRunning(probe.source)) findings.push(...found);
    });
    return findings;
  }

  private async run(
    probe: ContainerProbe,
    port: number,
    server: string | undefined,
    signal: AbortSignal,
  ): Promise<NetworkFinding[]> {
    const { source, paths, forbidden, name } = probe;
    const addresses = [...paths.flatMap((path) => path.addresses), ...forbidden];
    const lookup = name === undefined || server === undefined ? undefined : { name, server };
    try {
      const request = { addresses, port, lookup, timeoutMs: PROBE_TIMEOUT_MS };
      const outcome = await probeFromNamespace(this.dependencies.commands, source.pid, request, signal);
      const state = this.dependencies.state();
      return state === undefined ? [] : probeFindings(probe, outcome, state);
    } catch (error) {
      const message = `Cannot probe from ${nameOfContainer(source)}: ${(error as Error).message}`;
      return [finding('check-failed', 'warning', message, 'Run the check again.')];
    }
  }

  private async isRunning({ pid, namespace }: LocalContainer): Promise<boolean> {
    return (await this.dependencies.host.networkNamespace(pid)) === namespace;
  }
}

/** Reads which of Skep's DNS servers a container uses. Throws if it uses none, or not all users can read the file. */
async function readNameserver({ pid }: LocalContainer, ours: readonly string[]): Promise<string> {
  const path = `/proc/${pid}/root/etc/resolv.conf`;
  const status = await stat(path);
  if (!status.isFile()) throw new Error('it is not a regular file');
  if ((status.mode & constants.S_IROTH) === 0) throw new Error('only its owner can read it');
  // The container controls this path: the read must not block, and nothing that is read is reported.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(RESOLV_CONF_BYTES_MAX));
    const [server = ''] = parseResolvConf(buffer.toString('utf8', 0, bytesRead)).nameservers;
    if (!ours.includes(server)) throw new Error("it does not list Skep's DNS server");
    return server;
  } finally {
    await file.close();
  }
}

function resolvConfFindings([first, ...others]: readonly string[]): NetworkFinding[] {
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : ` ${others.length} more have a similar problem.`;
  const message = `Service names do not resolve because of /etc/resolv.conf in ${first}.${more}`;
  const remedy = 'Restart the worker, and look for "network.container-without-names" in its log.';
  return [finding('container-resolv-conf', 'error', message, remedy)];
}
