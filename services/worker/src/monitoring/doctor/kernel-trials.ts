import { existsSync } from 'node:fs';
import { renderReplacement } from '@skep/adapter-nftables';
import { CommandError, type CommandRunner } from '@skep/ports';
import type { BoundedChecks } from '../../network/doctor/bounded-checks.ts';
import { sampleFirewallCommands, sampleTables } from '../../network/doctor/sample-rules.ts';
import { mayDropPackets } from '../../network/host/firewall-failures.ts';
import type { MachineFacts, RefusedRules } from './machine-findings.ts';

const COMMAND_TIMEOUT_MS = 30_000;
const ERROR_LENGTH_MAX = 400;

interface KernelFeature {
  readonly feature: string;
  readonly modules: string;
  /** Succeeds when the kernel has the feature. */
  readonly argv: readonly [string, ...string[]];
}

const link = (...type: string[]): KernelFeature['argv'] => ['ip', 'link', 'add', 'trial', 'type', ...type];
const rule = (hook: string, statement: string): KernelFeature['argv'] => {
  return ['nft', `add table ip t; add chain ip t c { type ${hook} priority 0; }; add rule ip t c ${statement}`];
};

/**
 * Each is tried in a network namespace of its own, which ends with the command. Lists of modules would miss what is
 * built in or loaded on demand. What filters bridged traffic is reported by the network checks.
 */
const KERNEL_FEATURES: readonly KernelFeature[] = [
  { feature: 'bridges', modules: 'bridge', argv: link('bridge') },
  { feature: 'veth devices', modules: 'veth', argv: link('veth') },
  { feature: 'VXLAN', modules: 'vxlan', argv: link('vxlan', 'id', '1', 'dstport', '7789') },
  { feature: 'connection tracking', modules: 'nf_tables nft_ct', argv: rule('filter hook output', 'ct state new') },
  {
    feature: 'load balancing in nftables',
    modules: 'nft_chain_nat nft_nat nft_numgen nft_hash',
    argv: rule('nat hook output', 'jhash ip saddr mod 2 0 dnat to numgen inc mod 1 map { 0 : 192.0.2.1 }'),
  },
  { feature: 'masquerading', modules: 'nft_chain_nat nft_masq', argv: rule('nat hook postrouting', 'masquerade') },
  {
    feature: 'route lookups and rejections in nftables',
    modules: 'nft_fib_ipv4 nft_reject_ipv4',
    argv: rule('filter hook prerouting', 'fib daddr type local reject'),
  },
];

/**
 * Tries kernel features and a sample of the worker's real rules, with the programs that are installed. Every trial has
 * a network namespace of its own that ends with its process, so nothing is left however it ends.
 */
export async function runKernelTrials(
  commands: CommandRunner,
  isInstalled: (program: string) => boolean,
  checks: BoundedChecks,
): Promise<Pick<MachineFacts, 'missingFeatures' | 'refusedRules'>> {
  const missingFeatures: MachineFacts['missingFeatures'][number][] = [];
  const refusedRules: RefusedRules[] = [];
  const attempt = (what: string, argv: KernelFeature['argv'], input = ''): Promise<string | undefined> =>
    isInstalled('unshare') && isInstalled(argv[0])
      ? checks.run(what, (signal) => findRefusal(commands, argv, input, signal))
      : Promise.resolve(undefined);
  const firewall = `*filter\n${sampleFirewallCommands()
    .map((words) => `${words.join(' ')}\n`)
    .join('')}COMMIT\n`;
  const samples = sampleTables(existsSync('/proc/sys/net/ipv6'));
  const [ofFirewall, ofTables, ofFeatures] = await Promise.all([
    attempt('iptables', ['iptables-restore', '-w', '5', '--noflush'], firewall),
    Promise.all(
      samples.map((one) => attempt(`the rules for ${one.purpose}`, ['nft', '-f', '-'], renderReplacement(one.tables))),
    ),
    Promise.all(KERNEL_FEATURES.map(({ feature, argv }) => attempt(feature, argv))),
  ]);
  for (const [index, { feature, modules }] of KERNEL_FEATURES.entries()) {
    const error = ofFeatures[index];
    if (error !== undefined) missingFeatures.push({ feature, modules, error });
  }
  for (const [index, { purpose, loss }] of samples.entries()) {
    const error = ofTables[index];
    if (error !== undefined) refusedRules.push({ program: 'nft', purpose, loss, error });
  }
  if (ofFirewall !== undefined) {
    const isNeeded = await checks.run('the firewall', (signal) => needsFirewallRules(commands, signal));
    const loss = isNeeded === true ? undefined : 'They are not needed while iptables has no other rules.';
    refusedRules.push({ program: 'iptables', purpose: 'the firewall', loss, error: ofFirewall });
  }
  return { missingFeatures, refusedRules };
}

/** The program's own message; undefined when it succeeds. Rejects when the trial could not be made. */
async function findRefusal(
  commands: CommandRunner,
  argv: KernelFeature['argv'],
  input: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const options = { input, timeoutMs: COMMAND_TIMEOUT_MS, signal };
  const { code, stderr } = await commands.run(['unshare', '--net', ...argv], options);
  if (code === 0) return undefined;
  if (stderr.startsWith('unshare:')) throw new CommandError('failed', stderr.trim());
  // nft quotes the rule on the second line, and marks a place in it on the third.
  const lines = stderr.split('\n').filter((line) => /\w/.test(line));
  return lines.slice(0, 2).join(' ').replace(/\s+/g, ' ').slice(0, ERROR_LENGTH_MAX) || `exit code ${code}`;
}

/**
 * Whether iptables may drop packets without Skep's rules. Also true if the filter table cannot be listed, since the
 * worker then cannot set up its networks.
 */
async function needsFirewallRules(commands: CommandRunner, signal: AbortSignal): Promise<boolean> {
  const { code, stdout } = await commands.run(['iptables', '-w', '5', '-S'], { timeoutMs: COMMAND_TIMEOUT_MS, signal });
  return code !== 0 || mayDropPackets(stdout);
}
