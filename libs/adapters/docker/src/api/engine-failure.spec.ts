import { expect, it } from 'vitest';
import { toEngineError } from './engine-failure.ts';

it.each([
  ['iptables --wait -I DOCKER-ISOLATION-STAGE-1 -j DROP: iptables: No chain/target/match by that name.', true],
  ['iptables --wait -t nat -A DOCKER -p tcp -j DNAT: iptables: No chain/target/match by that name.', true],
  ["iptables -A DOCKER-BRIDGE -j DOCKER: iptables v1.8.11 (nf_tables): Chain 'DOCKER' does not exist", true],
  ['bind source path does not exist: /srv/DOCKER', false],
])('for "%s", names a flushed rule set: %s', (said, isNamed) => {
  const { message } = toEngineError({ status: 500, text: JSON.stringify({ message: said }) }, 'start');
  expect(/nft flush ruleset.*systemctl restart docker/.test(message)).toBe(isNamed);
  expect(message).toContain(said);
});
