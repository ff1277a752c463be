import { describe, expect, it } from 'vitest';
import { countTcpSockets, countWaiting, parseListeners, parseListeningAddresses } from './listeners.ts';

const HEAD = '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode';

describe('parseListeners', () => {
  it('finds listening TCP sockets and leaves connections out', () => {
    const table = [
      HEAD,
      '   0: 00000000:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 17 1',
      '   1: 0100007F:0035 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 18 1',
      '   2: 0100007F:1F90 0100007F:C350 01 00000000:00000000 00:00000000 00000000     0        0 19 1',
      '',
    ].join('\n');
    expect(parseListeners('tcp', table)).toEqual([
      { protocol: 'tcp', address: '0.0.0.0', port: 8080, inode: 17 },
      { protocol: 'tcp', address: '127.0.0.1', port: 53, inode: 18 },
    ]);
  });

  it('counts dual-stack and IPv4-mapped sockets for IPv4, but not those on an IPv6 address', () => {
    const table = [
      HEAD,
      '   0: 00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A',
      '   1: 0000000000000000FFFF00000101000A:0051 00000000000000000000000000000000:0000 0A',
      '   2: 00000000000000000000000001000000:0052 00000000000000000000000000000000:0000 0A',
    ].join('\n');
    expect(parseListeners('tcp', table)).toEqual([
      { protocol: 'tcp', address: '0.0.0.0', port: 80, inode: 0 },
      { protocol: 'tcp', address: '10.0.1.1', port: 81, inode: 0 },
    ]);
  });

  it('counts wildcard and IPv6 sockets for IPv6', () => {
    const table = [
      HEAD,
      '   0: 00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A',
      '   1: 0000000000000000FFFF00000101000A:0051 00000000000000000000000000000000:0000 0A',
      '   2: 00000000000000000000000001000000:0052 00000000000000000000000000000000:0000 0A',
      '   3: B80D0120000000000000000007000000:0053 00000000000000000000000000000000:0000 0A',
      '   4: 00000000:0054 00000000:0000 0A',
    ].join('\n');
    expect(parseListeners('tcp', table, 'ipv6')).toEqual([
      { protocol: 'tcp', address: '::', port: 80, inode: 0 },
      { protocol: 'tcp', address: '::1', port: 82, inode: 0 },
      { protocol: 'tcp', address: '2001:db8::7', port: 83, inode: 0 },
    ]);
  });

  it('counts only unconnected UDP sockets as listeners', () => {
    const table = ['  0: 00000000:0202 00000000:0000 07 x', '  1: 0100007F:0203 0100007F:0035 01 x'].join('\n');
    expect(parseListeners('udp', table)).toEqual([{ protocol: 'udp', address: '0.0.0.0', port: 514, inode: 0 }]);
  });
});

describe('countWaiting', () => {
  it('counts only connections in accept queues and handshakes in progress', () => {
    const table = [
      HEAD,
      '   0: 00000000:0050 00000000:0000 0A 00000000:00000003 00:00000000 00000000     0        0 17 1',
      '   1: 0100007F:0050 0100007F:C350 01 00000000:000000FF 00:00000000 00000000     0        0 19 1',
      '   2: 0100007F:0050 0100007F:C351 03 00000000:00000000 01:00000010 00000000     0        0 0 1',
      '',
    ].join('\n');
    expect(countWaiting(table)).toBe(4);
  });
});

it('counts the TCP sockets of both families, and none for a process that is gone', () => {
  const statistics = ['sockets: used 9', 'TCP: inuse 2 orphan 0 tw 7 alloc 40 mem 1', 'UDP: inuse 1', 'TCP6: inuse 1'];
  expect([countTcpSockets(statistics.join('\n')), countTcpSockets('')]).toEqual([3, 0]);
});

describe('parseListeningAddresses', () => {
  it('names each address once, in its own family', () => {
    const locals = ['0100007F:0050', '0100007F:0050', `${'0'.repeat(32)}:0051`, `${'0'.repeat(24)}01000000:0052`];
    const table = [HEAD, ...locals.map((local) => `0: ${local} 00000000:0000 0A`)].join('\n');
    expect(parseListeningAddresses(table)).toEqual(['127.0.0.1:80', '[::1]:82', '[::]:81']);
  });
});
