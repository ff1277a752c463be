import { describe, expect, it } from 'vitest';
import { renderProxyHeader } from './proxy-header.ts';

const client = { address: '192.0.2.7', port: 5555 };
const server = { address: '10.1.0.3', port: 8080 };

describe('the header of the PROXY protocol', () => {
  it('is a line of text in version 1', () => {
    const text = new TextDecoder().decode(renderProxyHeader('v1', client, server));
    expect(text).toBe('PROXY TCP4 192.0.2.7 10.1.0.3 5555 8080\r\n');
  });

  it('is 28 bytes in version 2', () => {
    const hex = Buffer.from(renderProxyHeader('v2', client, server)).toString('hex');
    expect(hex).toBe('0d0a0d0a000d0a515549540a' + '2111000c' + 'c00002070a01000315b31f90');
  });

  it('supports IPv6 clients in both versions', () => {
    const ends = [
      { address: '2001:db8::7', port: 5555 },
      { address: 'fd00::3', port: 8080 },
    ] as const;
    const text = new TextDecoder().decode(renderProxyHeader('v1', ...ends));
    expect(text).toBe('PROXY TCP6 2001:db8::7 fd00::3 5555 8080\r\n');
    const hex = Buffer.from(renderProxyHeader('v2', ...ends)).toString('hex');
    const addresses = '20010db8000000000000000000000007' + 'fd000000000000000000000000000003';
    expect(hex).toBe(`0d0a0d0a000d0a515549540a21210024${addresses}15b31f90`);
  });

  it.each([
    ['v1', Buffer.from('PROXY UNKNOWN\r\n').toString('hex')],
    ['v2', '0d0a0d0a000d0a515549540a' + '21000000'],
  ] as const)('reports UNKNOWN for mixed address families, in %s', (version, want) => {
    const header = renderProxyHeader(version, { address: '2001:db8::7', port: 1 }, server);
    expect(Buffer.from(header).toString('hex')).toBe(want);
  });
});
