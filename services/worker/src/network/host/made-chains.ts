import { HostNetworkError, type IprouteHost, type RuleChain } from '@skep/adapter-iproute';
import type { PacketFilter } from '@skep/ports';
import { StateFile } from '../model/state-file.ts';

const FAMILIES = { iptables: 'ip', ip6tables: 'ip6' } as const;

/**
 * The chains that iptables has made for our rules. On nftables it makes even INPUT with the first rule only, and leaves
 * it when the last one has gone. Who had no such chain is to have none again when the node leaves, so they are on disk
 * before they are made.
 */
export class MadeChains {
  private readonly host: Pick<IprouteHost, 'removeEmptyChain'>;
  private readonly filter: Pick<PacketFilter, 'hostRules'>;
  private readonly file: StateFile<{ readonly format: 1; readonly chains: readonly RuleChain[] }>;

  constructor(
    parts: { readonly host: Pick<IprouteHost, 'removeEmptyChain'>; readonly filter: Pick<PacketFilter, 'hostRules'> },
    directory: string,
  ) {
    this.host = parts.host;
    this.filter = parts.filter;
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

  /** Removes them, but for those that others use by now. To be called when our rules have gone. */
  async removeAll(signal: AbortSignal): Promise<void> {
    for (const chain of (await this.file.load())?.chains ?? []) {
      try {
        await this.host.removeEmptyChain(chain, signal);
      } catch (error) {
        // An iptables that is not on nftables has these chains always, and an old one can't remove them.
        if (!(error instanceof HostNetworkError) || error.code !== 'refused') throw error;
      }
    }
    await this.file.remove();
  }
}
