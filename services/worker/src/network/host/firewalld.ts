import type { IprouteHost } from '@skep/adapter-iproute';
import { PROXY_HTTP_PORT, PROXY_HTTPS_PORT } from '@skep/objects';
import type { Logger, PacketFilter } from '@skep/ports';
import type { HostPlan } from './host-plan.ts';

/** firewalld's table when it uses nftables. With its iptables backend, the rules of `planFirewall` are enough. */
const TABLE = { family: 'inet', name: 'firewalld' } as const;

/** The zone that accepts everything, like the zone that the engine uses for its own bridges. */
const TRUSTED_ZONE = 'trusted';

/**
 * Registers Skep's devices and ports with firewalld, because no other table can accept what its table rejects. Only the
 * runtime configuration is changed, so nothing is left behind. A firewalld reload therefore closes the ports until the
 * next resync.
 */
export class Firewalld {
  private readonly host: IprouteHost;
  private readonly filter: PacketFilter;
  private readonly logger: Logger;
  /** The UDP ports of the tunnels, such as "7789/udp". */
  private ports: readonly string[] = [];
  private proxyPorts: readonly string[] = [];
  private underlayDevice = '';
  /** The last command that firewalld refused, so that a repeated refusal is logged only once. */
  private refused = '';

  constructor(dependencies: { readonly host: IprouteHost; readonly filter: PacketFilter; readonly logger: Logger }) {
    this.host = dependencies.host;
    this.filter = dependencies.filter;
    this.logger = dependencies.logger;
  }

  /** Adds Skep's devices to the trusted zone and opens its ports. Returns whether anything was missing. */
  async reconcile(
    { links, wireguard, routing }: HostPlan,
    underlayDevice: string,
    signal: AbortSignal,
  ): Promise<boolean> {
    const tunnel = links.tunnels[0];
    const tunnelPorts = tunnel === undefined ? [] : [tunnel.port, ...(wireguard?.ports ?? [])];
    this.ports = [...new Set([...this.ports, ...tunnelPorts.map((port) => `${port}/udp`)])];
    const obsolete = routing?.runsProxy === true ? [] : this.proxyPorts;
    this.proxyPorts = routing?.runsProxy === true ? [`${PROXY_HTTP_PORT}/tcp`, `${PROXY_HTTPS_PORT}/tcp`] : [];
    this.underlayDevice = underlayDevice;
    const rules = await this.filter.hostRules(signal, TABLE);
    if (rules === undefined) return false;
    await this.close(obsolete, signal);
    const bridges = links.bridges.map(({ name }) => name);
    const routed = links.tunnels.filter(({ use }) => use.kind === 'routed').map(({ name }) => name);
    // Leave devices that are already in a zone. The engine, for example, puts its bridges into its own.
    const devices = [...bridges, ...routed, ...(wireguard?.devices ?? [])];
    const unknown = devices.filter((name) => !rules.includes(`iifname "${name}" goto filter_IN_`));
    const closed = [...this.ports, ...this.proxyPorts].filter((port) => !isOpen(port, rules));
    if (unknown.length > 0) await this.change(`--zone=${TRUSTED_ZONE}`, unknown.map(addInterface), signal);
    if (closed.length > 0) {
      const additions = closed.map((port) => `--add-port=${port}`);
      await this.change(`--zone=${await this.underlayZone(signal)}`, additions, signal);
    }
    return unknown.length > 0 || closed.length > 0;
  }

  /** Undoes `reconcile`. Ports that the operator has opened permanently stay open. */
  async removeAll(devices: readonly string[], signal: AbortSignal): Promise<void> {
    const rules = await this.filter.hostRules(signal, TABLE);
    if (rules === undefined) return;
    const known = devices.filter((name) => rules.includes(`iifname "${name}" goto filter_IN_${TRUSTED_ZONE}`));
    if (known.length > 0) await this.change(`--zone=${TRUSTED_ZONE}`, known.map(removeInterface), signal);
    await this.close([...this.ports, ...this.proxyPorts], signal);
  }

  private async close(ports: readonly string[], signal: AbortSignal): Promise<void> {
    if (ports.length === 0) return;
    const zone = `--zone=${await this.underlayZone(signal)}`;
    for (const port of ports) {
      const isOperators = await this.host.askFirewalld(['--permanent', zone, `--query-port=${port}`], signal);
      if (isOperators === undefined) await this.change(zone, [`--remove-port=${port}`], signal);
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

function isOpen(port: string, rules: string): boolean {
  const [number, protocol] = port.split('/');
  return new RegExp(`${protocol} dport ${number} .*accept`).test(rules);
}

function addInterface(name: string): string {
  return `--add-interface=${name}`;
}

function removeInterface(name: string): string {
  return `--remove-interface=${name}`;
}
