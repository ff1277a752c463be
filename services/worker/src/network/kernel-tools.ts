import { BpfHost, IprouteHost, ProcessCommandRunner, ShellCommandRunner, WireguardHost } from '@skep/adapter-iproute';
import { NftPacketFilter } from '@skep/adapter-nftables';
import type { Logger } from '@skep/ports';
import type { KernelNetworkAgentDependencies } from './kernel-network-agent.ts';

/** The programs by which the network agent works on the kernel of this machine. */
export function kernelTools(
  logger: Logger,
  commands: ShellCommandRunner = new ShellCommandRunner(),
): Required<Pick<KernelNetworkAgentDependencies, 'filter' | 'host' | 'wireguard' | 'bpf' | 'commands'>> {
  return {
    filter: new NftPacketFilter(commands, { logger }),
    host: new IprouteHost(commands),
    // Its program in user space goes on after it was started, which a shell would end.
    wireguard: new WireguardHost(new ProcessCommandRunner()),
    commands,
    bpf: new BpfHost(commands),
  };
}
