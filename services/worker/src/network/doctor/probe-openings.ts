import type { ChainRule, IprouteHost } from '@skep/adapter-iproute';
import { type Logger, timeoutSignal } from '@skep/ports';
import { mayDropPackets } from '../host/firewall-failures.ts';
import { PROBE_RULE_PREFIX } from '../host/firewall-rules.ts';
import { MESH_DEVICE, WIREGUARD_PREFIX } from '../model/data-plane-names.ts';

const INPUT_CHAIN = { program: 'iptables', chain: 'INPUT' } as const;
const REMOVAL_TIMEOUT_MS = 60_000;
const REMOVAL_ATTEMPTS_MAX = 3;

export interface ProbeOpeningsDependencies {
  readonly host: Pick<IprouteHost, 'filterRules' | 'ensureChainRules' | 'removeChainRules'>;
  readonly logger: Logger;
}

/**
 * The temporary rules that let probes through the node's firewall. Every `open` needs a `close`, also one that failed.
 * After a crash, FirewallRules removes them.
 */
export class ProbeOpenings {
  private readonly dependencies: ProbeOpeningsDependencies;
  private userCount = 0;
  /** Changes run in order, so that a removal never overtakes a slow insertion. */
  private turn: Promise<unknown> = Promise.resolve();

  constructor(dependencies: ProbeOpeningsDependencies) {
    this.dependencies = dependencies;
  }

  open(port: number, signal: AbortSignal): Promise<void> {
    const { host } = this.dependencies;
    this.userCount += 1;
    return this.inTurn(async () => {
      if (!mayDropPackets(await host.filterRules(signal))) return;
      await host.ensureChainRules(INPUT_CHAIN, PROBE_RULE_PREFIX, rulesFor(port), signal);
    });
  }

  /** Removes the rules when no other diagnosis uses them. Cannot be cancelled, and never rejects. */
  close(): Promise<void> {
    const { host, logger } = this.dependencies;
    this.userCount -= 1;
    return this.inTurn(async () => {
      for (let attempt = 1; attempt <= REMOVAL_ATTEMPTS_MAX && this.userCount === 0; attempt += 1) {
        try {
          return await host.removeChainRules(INPUT_CHAIN, PROBE_RULE_PREFIX, timeoutSignal(REMOVAL_TIMEOUT_MS));
        } catch (error) {
          logger.warn('network.probe-rules-not-removed', { attempt, error: String(error) });
        }
      }
    });
  }

  private inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.turn.then(change);
    this.turn = done.catch(() => undefined);
    return done;
  }
}

function rulesFor(port: number): ChainRule[] {
  const rule = (name: string, device: string, protocol: 'udp' | 'tcp'): ChainRule => ({
    comment: `${PROBE_RULE_PREFIX}${name}`,
    match: ['-i', device, '-p', protocol, '--dport', String(port), '-j', 'ACCEPT'],
  });
  return [
    rule('udp', MESH_DEVICE, 'udp'),
    rule('tcp', MESH_DEVICE, 'tcp'),
    rule('tunnel', `${WIREGUARD_PREFIX}+`, 'udp'),
  ];
}
