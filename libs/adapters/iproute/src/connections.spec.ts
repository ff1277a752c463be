import { describe, expect, it } from 'vitest';
import { type ConnectionMatch, conntrackWords, matchesAmong } from './connections.ts';

/** As Linux 6.18 writes it. */
const LIST = `\
ipv4     2 tcp      6 431999 ESTABLISHED src=10.0.9.20 dst=10.0.9.2 sport=4000 dport=80 \
src=10.0.9.11 dst=10.0.9.20 sport=80 dport=4000 [ASSURED] mark=0 zone=0 use=2
ipv4     2 udp      17 29 src=10.0.9.20 dst=10.0.9.2 sport=5000 dport=53 [UNREPLIED] \
src=10.0.9.12 dst=10.0.9.20 sport=53 dport=5000 mark=0 zone=0 use=2
ipv4     2 icmp     1 29 src=10.0.9.20 dst=10.0.9.3 type=8 code=0 id=7 \
src=10.0.9.13 dst=10.0.9.20 type=0 code=0 id=7 mark=0 zone=0 use=2
ipv6     10 tcp      6 100 TIME_WAIT src=fd00:0009:0000:0000:0000:0000:0000:0020 \
dst=fd00:0009:0000:0000:0000:0000:0000:0002 sport=4000 dport=80 \
src=fd00:0009:0000:0000:0000:0000:0000:0011 dst=fd00:0009:0000:0000:0000:0000:0000:0020 sport=80 dport=4000 [ASSURED] \
mark=0 zone=0 use=2
`;

const ipv4 = { family: 'ipv4' } as const;

describe('matchesAmong', () => {
  it.each<{ name: string; match: ConnectionMatch; isFound: boolean }>([
    { name: 'the reply source', match: { ...ipv4, replySource: '10.0.9.11' }, isFound: true },
    { name: 'the source of an unreplied flow', match: { ...ipv4, replySource: '10.0.9.12' }, isFound: true },
    { name: 'the reply source of a ping', match: { ...ipv4, replySource: '10.0.9.13' }, isFound: true },
    { name: 'the original source', match: { ...ipv4, replySource: '10.0.9.20' }, isFound: false },
    { name: 'an address written shorter', match: { family: 'ipv6', replySource: 'fd00:9::11' }, isFound: true },
    { name: 'a port', match: { ...ipv4, protocol: 'udp', originalPort: 53 }, isFound: true },
    { name: 'a port of another protocol', match: { ...ipv4, protocol: 'udp', originalPort: 80 }, isFound: false },
    {
      name: 'all fields',
      match: { ...ipv4, protocol: 'udp', originalDestination: '10.0.9.2', replySource: '10.0.9.12' },
      isFound: true,
    },
    {
      name: 'all fields but the protocol',
      match: { ...ipv4, protocol: 'udp', originalDestination: '10.0.9.2', replySource: '10.0.9.11' },
      isFound: false,
    },
  ])('matches a connection by $name: $isFound', ({ match, isFound }) => {
    expect(matchesAmong(LIST, [match])).toEqual(isFound ? [match] : []);
  });
});

describe('conntrackWords', () => {
  it('renders the given fields, and the family only for IPv6', () => {
    const match = {
      protocol: 'udp',
      originalDestination: 'fd00::2',
      originalPort: 53,
      replySource: 'fd00::b',
    } as const;
    const words = ['-p', 'udp', '--orig-dst', 'fd00::2', '--orig-port-dst', '53', '--reply-src', 'fd00::b'];
    expect(conntrackWords({ family: 'ipv6', ...match })).toEqual(['-f', 'ipv6', ...words]);
    expect(conntrackWords({ family: 'ipv4', ...match })).toEqual(words);
  });
});
