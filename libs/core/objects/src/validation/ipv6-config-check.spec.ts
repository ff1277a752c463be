import { describe, expect, it } from 'vitest';
import { checkIpv6Config } from './ipv6-config-check.ts';
import { describeProblems, ProblemList } from './spec-problem.ts';

function problemsOf(subnet: string | undefined): string {
  const list = new ProblemList();
  checkIpv6Config(list, 'ipv6', subnet === undefined ? {} : { subnet });
  return describeProblems(list.problems);
}

describe('the IPv6 subnet of a network', () => {
  it.each([undefined, 'fd00:1:2:3::/64', '2001:db8::/48', 'fd00::/96'])('may be %s', (subnet) => {
    expect(problemsOf(subnet)).toBe('');
  });

  it.each(['fd00::/47', 'fd00::/97', 'fd00::', '10.0.0.0/24', 'fe80::/64', 'ff02::/64', '::/64', '::ffff:0:0/96'])(
    'may not be %s',
    (subnet) => {
      expect(problemsOf(subnet)).toMatch(
        /^ipv6.subnet: invalid value ".*". Expected an IPv6 network in CIDR format with a prefix/,
      );
    },
  );
});
