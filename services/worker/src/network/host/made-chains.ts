import { HostNetworkError, type IprouteHost, type RuleChain } from '@skep/adapter-iproute';
import type { PacketFilter } from '@skep/ports';
import { StateFile } from '../model/state-file.ts';

const FAMILIES = { iptables: 'ip', ip6tables: 'ip6' } as const;

/**
 * Tracks the chains that iptables created for Skep's rules. With the nftables backend it creates even INPUT on the
 * first rule, and keeps it after the last is deleted. Such chains must be removed when the node leaves, so they are
 * recorded on disk before they are created.
 */
export class MadeChains {
  private readonly host: Pick<IprouteHost, 'removeEmptyChain'>;
  private readonly filter: Pick<PacketFilter, 'hostRules'>;
  private readonly file: StateFile<{ readonly format: 1; readonly chains: readonly RuleChain[] }>;

  constructor(
    dependencies: {
      readonly host: Pick<IprouteHost, 'removeEmptyChain'>;
      readonly filter: Pick<PacketFilter, 'hostRules'>;
    },
    directory: string,
  ) {
    this.host = dependencies.host;
    this.filter = dependencies.filter;
    this.file = new StateFile(`${directory}/firewall-chains.json`, {
      chains: [{ program: 'string', chain: 'string' }],
    });
  }

  /** To be called before rules are put into these chains of the filter table. */
  async note(program: RuleChain['program'], chains: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    if (chains.size === 0) return;
    const rules = (await this.filter.hostRules(signal, { family: FAMILIES[program], name: 'filter' })) ?? '';
    const missing = [...chains].filter((chain) => !rules.includes(`\tchain ${chain} {`));
    if (missing.length === 0) return;
    const known = (await this.file.load())?.chains ?? [];
    const others = known.filter((one) => one.program !== program || !missing.includes(one.chain));
    await this.file.save({ format: 1, chains: [...others, ...missing.map((chain) => ({ program, chain }))] });
  }

  /** Removes the recorded chains, except those that others now use. Call it after Skep's rules are deleted. */
  async removeAll(signal: AbortSignal): Promise<void> {
    for (const chain of (await this.file.load())?.chains ?? []) {
      try {
        await this.host.removeEmptyChain(chain, signal);
      } catch (error) {
        // Legacy iptables always has these chains, and older versions cannot remove them.
        if (!(error instanceof HostNetworkError) || error.code !== 'refused') throw error;
      }
    }
    await this.file.remove();
  }
}
