import { BpfHost, IprouteHost, ProcessCommandRunner, ShellCommandRunner, WireguardHost } from '@skep/adapter-iproute';
import { NftPacketFilter } from '@skep/adapter-nftables';
import type { Logger } from '@skep/ports';
import type { KernelNetworkAgentDependencies } from './kernel-network-agent.ts';

/** The adapters through which the network agent configures this machine's kernel. */
export function kernelTools(
  logger: Logger,
  commands: ShellCommandRunner = new ShellCommandRunner(),
): Required<Pick<KernelNetworkAgentDependencies, 'filter' | 'host' | 'wireguard' | 'bpf' | 'commands'>> {
  return {
    filter: new NftPacketFilter(commands, { logger }),
    host: new IprouteHost(commands),
    // Userspace WireGuard keeps running after it is started, and the resident shell would kill it.
    wireguard: new WireguardHost(new ProcessCommandRunner()),
    commands,
    bpf: new BpfHost(commands),
  };
}
