import { ISOLATION_TABLE } from '../model/data-plane-names.ts';
import type { HostFacts } from './host-plan.ts';
import { HostTable, type HostTableDependencies } from './host-table.ts';
import { renderBridgedIsolation, renderRoutedIsolation } from './render-isolation-tables.ts';

/** Isolates containers on the gateway bridges from each other, and from machines that route to them. */
export class GatewayIsolation {
  private readonly routed: HostTable;
  private readonly bridged: HostTable;
  private lacksBridgeNetfilter = false;

  constructor(dependencies: HostTableDependencies) {
    this.routed = new HostTable(dependencies, { family: 'inet', name: ISOLATION_TABLE });
    this.bridged = new HostTable(dependencies, { family: 'bridge', name: ISOLATION_TABLE });
  }

  /** Why this node cannot isolate networks, with the remedy; undefined when it can. */
  get problem(): string | undefined {
    if (this.routed.refusal !== undefined) {
      return (
        `The kernel refuses the nftables rules that isolate networks (${firstLine(this.routed.refusal)}). ` +
        'Load the kernel modules nf_tables and nft_ct.'
      );
    }
    // With br_netfilter the routed table sees bridged frames too, and is enough.
    if (this.bridged.refusal === undefined || !this.lacksBridgeNetfilter) return undefined;
    return (
      'The kernel cannot filter bridged traffic, ' +
      `so networks would not be isolated (${firstLine(this.bridged.refusal)}). Load the kernel module br_netfilter.`
    );
  }

  async reconcile(facts: HostFacts, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    this.lacksBridgeNetfilter = facts.lacksBridgeNetfilter === true;
    await this.routed.reconcile(renderRoutedIsolation(), checksDrift, signal);
    const subnets = [facts.ranges.gateway, facts.ranges.dualGateway];
    await this.bridged.reconcile(renderBridgedIsolation(subnets), checksDrift, signal);
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    await this.bridged.reconcile('', false, signal);
    await this.routed.reconcile('', false, signal);
  }
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? '';
}
