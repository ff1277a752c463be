/** A WireGuard device as it is set up, without the private half of its key. */
export interface ObservedWireguard {
  /** Of the device's own key; empty when it has none. */
  readonly publicKey: string;
  readonly listenPort: number;
  readonly peers: readonly ObservedWireguardPeer[];
}

interface ObservedWireguardPeer {
  readonly publicKey: string;
  /** CIDRs. */
  readonly allowedIps: readonly string[];
  /** When a handshake was last completed, in seconds since 1970; 0 when none was. */
  readonly handshakeAtS: number;
}

/** Parses `wg show DEVICE dump`. Its first field is the device's private key, which is discarded here. */
export function parseWireguardDump(dump: string): ObservedWireguard {
  const [own = '', ...peers] = dump.split('\n').filter((line) => line !== '');
  const [, publicKey = '', listenPort = ''] = own.split('\t');
  return {
    publicKey: publicKey === '(none)' ? '' : publicKey,
    listenPort: Number(listenPort),
    peers: peers.map((line) => {
      const [peerKey = '', , , allowedIps = '', handshake = '0'] = line.split('\t');
      return {
        publicKey: peerKey,
        allowedIps: allowedIps === '(none)' ? [] : allowedIps.split(','),
        handshakeAtS: Number(handshake),
      };
    }),
  };
}
