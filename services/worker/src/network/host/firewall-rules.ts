import { deletionsFor, HostNetworkError, type IprouteHost, isProgramMissing } from '@skep/adapter-iproute';
import type { Logger, PacketFilter } from '@skep/ports';
import { mayDropPackets } from './firewall-failures.ts';
import { type FirewallNeeds, hasEngineChain, NO_NEEDS, planFirewall } from './firewall-plan.ts';
import { GATEWAY_BRIDGE } from '../model/data-plane-names.ts';
import type { HostPlan } from './host-plan.ts';
import { MadeChains } from './made-chains.ts';

/** The comment prefix of the temporary rules that admit the probes of a diagnosis. */
export const PROBE_RULE_PREFIX = 'skep-probe-';

/** Maintains Skep's rules in iptables' filter tables, which it shares with other software. */
export class FirewallRules {
  private readonly host: IprouteHost;
  private readonly logger: Logger;
  private readonly madeChains: MadeChains;
  private isChainMissed = false;
  /** Whether IPv6 rules may exist, including those of an earlier worker process. */
  private mayHaveIpv6 = true;
  /** Whether a worker that ended during a diagnosis may have left rules. */
  private mayHaveProbeRules = true;
  private isRefusalLogged = false;

  /** `directory` holds the record of the chains that did not exist before. */
  constructor(
    dependencies: { readonly host: IprouteHost; readonly filter: PacketFilter; readonly logger: Logger },
    directory: string,
  ) {
    this.host = dependencies.host;
    this.logger = dependencies.logger;
    this.madeChains = new MadeChains(dependencies, directory);
  }

  /** Adds the rules that the plan needs. Returns whether anything changed. */
  async reconcile(plan: HostPlan, signal: AbortSignal): Promise<boolean> {
    const gatewayBridges = new Set(plan.gateways.map(({ bridge }) => bridge));
    const overlayBridges = plan.links.bridges.map(({ name }) => name).filter((name) => !gatewayBridges.has(name));
    const vxlanPort = plan.links.tunnels[0]?.port ?? 0;
    const wireguard = plan.wireguard === undefined ? {} : { wireguardPorts: plan.wireguard.ports };
    const { gateways, hasMesh, routing } = plan;
    const needs = { gateways, overlayBridges, hasMesh, routing, vxlanPort, ...wireguard };
    const listing = await this.host.filterRules(signal);
    // An engine that uses nftables or no firewall has no such chain. One that is starting will create it soon.
    if (!hasEngineChain(listing) && !this.isChainMissed) this.logger.info('network.engine-chain-missing', {});
    this.isChainMissed = !hasEngineChain(listing);
    if (this.mayHaveProbeRules) await this.removeProbeRules(listing, signal);
    const isChanged = await this.apply('iptables', listing, needs, signal);
    return (await this.reconcileIpv6(plan, needs, signal)) || isChanged;
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    const ipv4Listing = await this.host.filterRules(signal);
    await this.removeProbeRules(ipv4Listing, signal);
    await this.apply('iptables', ipv4Listing, NO_NEEDS, signal);
    const listing = this.host.hasIpv6 ? await this.ipv6Rules(signal) : undefined;
    if (listing !== undefined) await this.apply('ip6tables', listing, NO_NEEDS, signal);
    await this.madeChains.removeAll(signal);
  }

  private async removeProbeRules(listing: string, signal: AbortSignal): Promise<void> {
    await this.host.changeFilterRules('iptables', deletionsFor(listing, PROBE_RULE_PREFIX), signal);
    this.mayHaveProbeRules = false;
  }

  private async reconcileIpv6(plan: HostPlan, needs: FirewallNeeds, signal: AbortSignal): Promise<boolean> {
    const needsRules = plan.hasIpv6Mesh || plan.routing?.runsProxy === true;
    if (!this.host.hasIpv6 || !(needsRules || this.mayHaveIpv6)) return false;
    const gateways = plan.gateways.filter(({ bridge }) => bridge !== GATEWAY_BRIDGE);
    const ofMesh = plan.hasIpv6Mesh ? { ...needs, gateways } : NO_NEEDS;
    const wanted: FirewallNeeds = { ...ofMesh, routing: plan.routing, isIpv6: true };
    const listing = await this.ipv6Rules(signal);
    if (listing === undefined) return false;
    this.mayHaveIpv6 = needsRules;
    return await this.apply('ip6tables', listing, wanted, signal);
  }

  /**
   * The output of `ip6tables -S`. Undefined if ip6tables is missing or cannot read the loaded nftables rules, in which
   * case no firewall is built on it either.
   */
  private async ipv6Rules(signal: AbortSignal): Promise<string | undefined> {
    try {
      return await this.host.filterRules(signal, 'ip6tables');
    } catch (error) {
      if (isProgramMissing(error) || (error instanceof HostNetworkError && error.code === 'refused')) return undefined;
      throw error;
    }
  }

  private async apply(
    program: 'iptables' | 'ip6tables',
    listing: string,
    needs: FirewallNeeds,
    signal: AbortSignal,
  ): Promise<boolean> {
    const commands = planFirewall(listing, needs);
    const filled = commands.flatMap(([verb, chain = '']) => (verb === '-I' ? [chain] : []));
    await this.madeChains.note(program, new Set(filled), signal);
    try {
      await this.host.changeFilterRules(program, commands, signal);
    } catch (error) {
      // Tolerate a refusal if nothing is dropped here, as on a kernel without iptables extensions that uses nftables.
      if (!(error instanceof HostNetworkError) || mayDropPackets(listing)) throw error;
      if (!this.isRefusalLogged) this.logger.warn('network.iptables-rules-skipped', { error: error.message });
      this.isRefusalLogged = true;
      return false;
    }
    return commands.length > 0;
  }
}
