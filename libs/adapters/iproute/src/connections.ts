import { parseIpv6 } from '@skep/objects';

/** Selects the conntrack entries that match all given fields. */
export interface ConnectionMatch {
  readonly family: 'ipv4' | 'ipv6';
  readonly protocol?: 'tcp' | 'udp';
  /** Where the first packet was sent to, before any translation. */
  readonly originalDestination?: string;
  readonly originalPort?: number;
  /** The source address of replies, which after DNAT is the backend. */
  readonly replySource?: string;
}

/** The match as arguments of `conntrack`. */
export function conntrackWords(match: ConnectionMatch): string[] {
  const { family, protocol, originalDestination, originalPort, replySource } = match;
  return [
    ...(family === 'ipv6' ? ['-f', family] : []),
    ...(protocol === undefined ? [] : ['-p', protocol]),
    ...(originalDestination === undefined ? [] : ['--orig-dst', originalDestination]),
    ...(originalPort === undefined ? [] : ['--orig-port-dst', String(originalPort)]),
    ...(replySource === undefined ? [] : ['--reply-src', replySource]),
  ];
}

/** Those of `matches` that select at least one entry of `list`, the contents of `/proc/net/nf_conntrack`. */
export function matchesAmong(list: string, matches: readonly ConnectionMatch[]): ConnectionMatch[] {
  // Captures the family, the protocol, the original destination and port, and the reply source.
  const entry = /^(\S+) +\d+ (\S+) .*? dst=(\S+) (?:sport=\d+ dport=(\d+))?.*? src=(\S+) /gm;
  const found = new Set<ConnectionMatch>();
  const byReplySource = Map.groupBy(matches, (match) => toKey(match.replySource));
  for (const [, family, protocol, destination, port, replySource] of list.matchAll(entry)) {
    const candidates = [...(byReplySource.get(toKey(replySource)) ?? []), ...(byReplySource.get(undefined) ?? [])];
    for (const match of candidates) {
      const isMatch =
        match.family === family &&
        (match.protocol ?? protocol) === protocol &&
        (match.originalPort === undefined || match.originalPort === Number(port)) &&
        (match.originalDestination === undefined || toKey(match.originalDestination) === toKey(destination));
      if (isMatch) found.add(match);
    }
  }
  return [...found];
}

/** The kernel writes IPv6 addresses out in full. */
function toKey(address: string | undefined): string | undefined {
  return address?.includes(':') === true ? String(parseIpv6(address)) : address;
}
