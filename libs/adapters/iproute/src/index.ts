export { BpfHost, type LoadedObject } from './bpf-host.ts';
export { type ChainRule, commentsIn, deletionsFor } from './chain-rules.ts';
export type { ConnectionMatch } from './connections.ts';
export { HostNetworkError, IprouteHost, isProgramMissing, type RuleChain } from './iproute-host.ts';
export type {
  ContainerDevice,
  ForwardingEntry,
  Listener,
  Neighbour,
  ObservedAddress,
  ObservedLink,
  ObservedRoute,
  PolicyRule,
  SocketOwner,
} from './observed.ts';
export type { AttachedProgram } from './parse-bpf.ts';
export type { ObservedWireguard } from './parse-wireguard.ts';
export { ProcessCommandRunner } from './process-command-runner.ts';
export { ShellCommandRunner } from './shell-command-runner.ts';
export { WireguardHost, type WireguardSupport } from './wireguard-host.ts';
