import { toReservedRanges } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { renderEncryptionTable } from './render-encryption-table.ts';

describe('the table that keeps encrypted networks in their tunnels', () => {
  it('drops packets with their VNIs or tunnel addresses outside the WireGuard devices, in both directions', () => {
    const { name, body } = renderEncryptionTable('abcdefghijklmno', 7789, [4098, 4100]);
    expect(name).toBe('skep_encryption');
    expect(body.split('\n').filter((line) => line.includes('drop'))).toEqual([
      '    oifname != { "skw0-abcdefghij", "skw1-abcdefghij" } udp dport 7789 @th,96,24 { 4098, 4100 } counter drop',
      '    oifname != { "skw0-abcdefghij", "skw1-abcdefghij" } oifname != "lo" ip daddr 10.196.0.0/15 counter drop',
      '    iifname != { "skw0-abcdefghij", "skw1-abcdefghij" } udp dport 7789 @th,96,24 { 4098, 4100 } counter drop',
      '    iifname != { "skw0-abcdefghij", "skw1-abcdefghij" } iifname != "lo" ip saddr 10.196.0.0/15 counter drop',
    ]);
  });
});

it("guards the tunnel addresses of the cluster's own range", () => {
  const { body } = renderEncryptionTable('n1', 4789, [], toReservedRanges('10.200.0.0/14'));
  expect(body.match(/10\.[\d./]+/g)).toEqual(['10.200.0.0/15', '10.200.0.0/15']);
});

it('drops every VNI outside the WireGuard devices in an encrypted cluster', () => {
  const { body } = renderEncryptionTable('n1', 7789, 'all');
  expect(body.match(/\wifname.* udp .*/g)).toEqual([
    'oifname != { "skw0-n1", "skw1-n1" } udp dport 7789 counter drop',
    'iifname != { "skw0-n1", "skw1-n1" } udp dport 7789 counter drop',
  ]);
});
