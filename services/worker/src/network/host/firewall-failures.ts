export const MISSING_EXTENSIONS_REMEDY =
  'Run "modprobe -a nft_compat xt_comment xt_conntrack". On RHEL, these modules are in kernel-modules-extra.';

const MISSING_EXTENSIONS =
  /tables-restore[^]*(missing kernel module|Couldn't load match|RULE_INSERT failed \(No such file)/;

/** The cause of a failure and its remedy; undefined when they are not known. */
export function explainFirewallFailure(failure: string): string | undefined {
  if (!MISSING_EXTENSIONS.test(failure)) return undefined;
  return `The kernel lacks iptables extensions. ${MISSING_EXTENSIONS_REMEDY}`;
}

/** Whether the filter table, as listed by `iptables -S`, can drop packets. If not, it needs no Skep rules. */
export function mayDropPackets(listing: string): boolean {
  return listing.split('\n').some((line) => line.startsWith('-A ') || /^-P \S+ DROP/.test(line));
}
