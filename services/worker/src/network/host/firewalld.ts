import type { IprouteHost } from '@skep/adapter-iproute';
import type { Logger, PacketFilter } from '@skep/ports';
import type { HostPlan } from './host-plan.ts';

/** Where firewalld's rules are while it runs on nftables; on iptables our rules there do, see `planFirewall`. */
const TABLE = { family: 'inet', name: 'firewalld' } as const;

/** The zone that lets everything through, as the engine's own zone for its bridges does. */
const TRUSTED_ZONE = 'trusted';

/**
 * Tells firewalld of our devices: what its table rejects no other table can let through. All of it is for firewalld's
 * running state only, so that nothing stays when both have gone; a reload takes ports away until the next look.
 */
export class Firewalld {
  private readonly host: IprouteHost;
  private readonly filter: PacketFilter;
  private readonly logger: Logger;
  /** UDP ports where tunnels end. */
  private ports: readonly number[] = [];
  private underlayDevice = '';
  /** What it refused; said once. */
  private refused = '';

  constructor(parts: { readonly host: IprouteHost; readonly filter: PacketFilter; readonly logger: Logger }) {
    this.host = parts.host;
    this.filter = parts.filter;
    this.logger = parts.logger;
  }

  /** Trusts our devices, and opens the tunnels' ports where peers come in. True when anything was missing. */
  async reconcile({ links, wireguard }: HostPlan, underlayDevice: string, signal: AbortSignal): Promise<boolean> {
    const tunnel = links.tunnels[0];
    if (tunnel !== undefined) this.ports = [...new Set([...this.ports, tunnel.port, ...(wireguard?.ports ?? [])])];
    this.underlayDevice = underlayDevice;
    const rules = await this.filter.hostRules(signal, TABLE);
    if (rules === undefined) return false;
    const bridges = links.bridges.map(({ name }) => name);
    const routed = links.tunnels.filter(({ use }) => use.kind === 'routed').map(({ name }) => name);
    // Those in any zone are somebody's choice: an engine has put its bridges into a zone of its own.
    const devices = [...bridges, ...routed, ...(wireguard?.devices ?? [])];
    const unknown = devices.filter((name) => !rules.includes(`iifname "${name}" goto filter_IN_`));
    const closed = this.ports.filter((port) => !new RegExp(`udp dport ${port} .*accept`).test(rules));
    if (unknown.length > 0) await this.change(`--zone=${TRUSTED_ZONE}`, unknown.map(addInterface), signal);
    if (closed.length > 0) {
      const additions = closed.map((port) => `--add-port=${port}/udp`);
      await this.change(`--zone=${await this.underlayZone(signal)}`, additions, signal);
    }
    return unknown.length > 0 || closed.length > 0;
  }

  /** Takes back what `reconcile` has said. What the operator has made permanent stays. */
  async removeAll(devices: readonly string[], signal: AbortSignal): Promise<void> {
    const rules = await this.filter.hostRules(signal, TABLE);
    if (rules === undefined) return;
    const known = devices.filter((name) => rules.includes(`iifname "${name}" goto filter_IN_${TRUSTED_ZONE}`));
    if (known.length > 0) await this.change(`--zone=${TRUSTED_ZONE}`, known.map(removeInterface), signal);
    if (this.ports.length === 0) return;
    const zone = `--zone=${await this.underlayZone(signal)}`;
    for (const port of this.ports) {
      const isOperators = await this.host.askFirewalld(['--permanent', zone, `--query-port=${port}/udp`], signal);
      if (isOperators === undefined) await this.change(zone, [`--remove-port=${port}/udp`], signal);
    }
  }

  private async underlayZone(signal: AbortSignal): Promise<string> {
    const zone = await this.host.askFirewalld([`--get-zone-of-interface=${this.underlayDevice}`], signal);
    return zone ?? (await this.host.askFirewalld(['--get-default-zone'], signal)) ?? 'public';
  }

  private async change(zone: string, changes: readonly string[], signal: AbortSignal): Promise<void> {
    const said = await this.host.askFirewalld([zone, ...changes], signal);
    const refused = said === undefined ? `${zone} ${changes.join(' ')}` : '';
    if (refused !== '' && refused !== this.refused) this.logger.warn('network.firewalld-refuses', { command: refused });
    this.refused = refused;
  }
}

function addInterface(name: string): string {
  return `--add-interface=${name}`;
}

function removeInterface(name: string): string {
  return `--remove-interface=${name}`;
}
