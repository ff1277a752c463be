export const MISSING_EXTENSIONS_REMEDY =
  'Run "modprobe -a nft_compat xt_comment xt_conntrack". On RHEL, these modules are in kernel-modules-extra.';

/** Failures whose own text does not tell an operator what happened. The first that matches applies. */
const KNOWN_CAUSES: readonly { readonly pattern: RegExp; readonly explanation: string }[] = [
  {
    // The engine creates its chains only when it starts.
    pattern: /DOCKER[^]*(No chain\/target\/match|does not exist|Couldn't load target)|docker-bridges[^]*No such file/,
    explanation:
      'Docker\'s firewall chains are missing, as after "nft flush ruleset" or a restart of nftables.service. ' +
      'Run "systemctl restart docker" on the node.',
  },
  {
    pattern: /tables-restore[^]*(missing kernel module|Couldn't load match|RULE_INSERT failed \(No such file)/,
    explanation: `The kernel lacks iptables extensions. ${MISSING_EXTENSIONS_REMEDY}`,
  },
];

/** The cause of a failure and its remedy; undefined when they are not known. */
export function explainFirewallFailure(failure: string): string | undefined {
  return KNOWN_CAUSES.find(({ pattern }) => pattern.test(failure))?.explanation;
}

/** Whether the filter table can drop a packet by itself. If not, it needs no rules of ours. Reads `iptables -S`. */
export function mayDropPackets(listing: string): boolean {
  return listing.split('\n').some((line) => line.startsWith('-A ') || /^-P \S+ DROP/.test(line));
}
