import { existsSync } from 'node:fs';
import type { IprouteHost } from '@skep/adapter-iproute';
import { SystemBootClock } from '@skep/adapter-system';
import { ownRoutes } from '../../network/host/own-routes.ts';
import { describeUnderlay } from '../../network/host/underlay.ts';
import type { KernelNetworkAgent } from '../../network/kernel-network-agent.ts';
import { VERSION } from '../../version.ts';
import type { VolumePlugins } from '../../volumes/cluster-volumes/volume-plugins.ts';
import type { NodeAgentDependencies } from '../agent/node-agent.ts';

/** Debian's and Ubuntu's packages create this file when an update takes effect only after a reboot. */
const REBOOT_REQUIRED_PATH = '/run/reboot-required';

/** How long an MTU counts as known. Reading it takes two programs, and devices follow it only at a check for drift. */
const UNDERLAY_KNOWN_MS = 25_000;

/** Describes what the kernel, the network agent and the plugins know of a node. */
export function machineDescriber(parts: {
  readonly host: IprouteHost;
  readonly network: KernelNetworkAgent;
  readonly plugins: VolumePlugins;
  readonly localAddress: string;
}): NodeAgentDependencies['describeMachine'] {
  const { host, network, plugins, localAddress } = parts;
  const { bootId } = new SystemBootClock();
  let underlay: Awaited<ReturnType<typeof describeUnderlay>> = {};
  let underlayAtMs = 0;
  return async (signal) => {
    const routes = await ownRoutes(host, signal);
    if (underlay.underlayMtuBytes === undefined || performance.now() - underlayAtMs >= UNDERLAY_KNOWN_MS) {
      underlay = await describeUnderlay(host, localAddress, signal);
      underlayAtMs = performance.now();
    }
    const volumePlugins = await plugins.describe(signal);
    const { publishFindings: findings } = network;
    const { description: encryption } = network.encryption;
    return {
      routes,
      skepVersion: VERSION,
      bootId,
      rebootRequired: existsSync(REBOOT_REQUIRED_PATH),
      linksHelpers: true,
      encryptionProgress: network.encryptionProgress,
      proxy: {
        problem: '',
        ...network.proxy?.description,
        // Without these, managers of 0.5.0 ask the node for no probes, and refuse a route's `responses`.
        probesRoutes: true,
        changesResponses: true,
      },
      ...underlay,
      ...(findings.length === 0 ? {} : { publishFindings: { findings } }),
      ...(encryption === undefined ? {} : { encryption }),
      ...(volumePlugins.length === 0 ? {} : { volumePlugins: { items: volumePlugins } }),
    };
  };
}
