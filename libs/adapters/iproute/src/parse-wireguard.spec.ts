import { describe, expect, it } from 'vitest';
import { parseWireguardDump } from './parse-wireguard.ts';

const PEER = 'QuvgNYUlqhGk75fGL3bSRDhbsvMPzNpS6uCJ9nAIzyo=';
const OTHER = '8ZdbN2xS+5X6dSm6PL6m0+5iGmYnbtKSnPGvAmxgTGs=';

describe('a dump of a WireGuard device', () => {
  it('lists its peers, and omits the private key', () => {
    const dump = [
      'cHJpdmF0ZQ==\tcHVibGlj\t7790\toff',
      `${PEER}\t(none)\t10.0.0.2:7790\t10.196.0.2/32\t1764000000\t10\t20\t25`,
      `${OTHER}\t(none)\t(none)\t(none)\t0\t0\t0\toff`,
      '',
    ].join('\n');
    const parsed = parseWireguardDump(dump);
    expect(parsed).toEqual({
      publicKey: 'cHVibGlj',
      listenPort: 7790,
      peers: [
        { publicKey: PEER, allowedIps: ['10.196.0.2/32'], handshakeAtS: 1_764_000_000 },
        { publicKey: OTHER, allowedIps: [], handshakeAtS: 0 },
      ],
    });
    expect(JSON.stringify(parsed)).not.toContain('cHJpdmF0ZQ');
  });

  it('has an empty public key if the device has no key', () => {
    expect(parseWireguardDump('(none)\t(none)\t0\toff\n')).toEqual({ publicKey: '', listenPort: 0, peers: [] });
  });
});
