import { expect, it } from 'vitest';
import { parseIpRange } from './ip-range.ts';
import { isIpAddress, parseCidr } from './network-address.ts';

it.each(['0.0.0.0', '255.255.255.255', '::', 'FD00::7', '1:2:3:4:5:6:7::', '::2:3:4:5:6:7:8'])('takes %s', (text) => {
  expect(isIpAddress(text)).toBe(true);
});

it.each([
  ...['1.2.3', '2130706433', '0x7f.1', '0x7f.0.0.1', '010.0.0.1', '1.2.3.256', ' 1.2.3.4', '1.2.3.4\n'],
  ...['::ffff:1.2.3.4', 'fe80::1%eth0', '[::1]', ':::', '1::2:', ':1::2', '00001::', '1:2:3:4::5:6:7:8', '::1\n'],
])('refuses %j, alone and with a prefix length', (text) => {
  expect(isIpAddress(text)).toBe(false);
  expect([parseCidr(`${text}/8`), parseIpRange(`${text}/8`)]).toEqual([undefined, undefined]);
});
