import { mustExist } from '@skep/base';
import { CliError } from '../cli/cli-error.ts';
import { parseSshUrl } from '../ssh/address.ts';
import { openTunnel, type TunnelOptions } from '../ssh/tunnel.ts';
import type { ReachedManager } from './failover.ts';
import { raceManagers } from './manager-race.ts';

export interface SshChannelOptions extends TunnelOptions {
  /** For an address without a path. */
  readonly socketPath: string;
}

/** A channel to the manager at ssh://…, which has greeted but has not been asked about its quorum. */
export async function openSshChannel(address: string, options: SshChannelOptions): Promise<ReachedManager> {
  const there = parseSshUrl(address);
  if (there === undefined) {
    throw new CliError('usage', `Invalid value "${address}" for --host. Expected ssh://[user@]host[:port][/path].`);
  }
  // gRPC is loaded while ssh waits for the network.
  const onSpawn = (): void => void import('@skep/adapter-grpc');
  const tunnel = await openTunnel({ socketPath: options.socketPath, ...there }, { ...options, onSpawn });
  const grpc = await import('@skep/adapter-grpc');
  const channel = new grpc.RpcChannel({
    address: `unix://${tunnel.socketPath}`,
    name: address,
    keepConnected: false,
    isFar: true,
  });
  return { address, channel, hasQuorum: true, close: () => (channel.close(), tunnel.close()) };
}

/** The same for a lone address, with a notice if it is silent. */
export function reachSshHost(address: string, options: SshChannelOptions): Promise<ReachedManager> {
  return raceManagers({
    addresses: [address],
    attempt: (_, attempt) => openSshChannel(address, { ...options, ...attempt }),
    onWait: options.onWait,
    toError: ([failure]) => mustExist(failure, 'the failure of the only attempt'),
  });
}
