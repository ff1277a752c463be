import { createSocket, type Socket } from 'node:dgram';
import type { ProbeNetwork, TunnelReport } from '@skep/contracts';
import type { Clock } from '@skep/ports';
import { KEY_SLOTS, type KeySlot, wireguardPort } from '../model/data-plane-names.ts';

/** The interval between rounds of datagrams to all peers. */
const ROUND_MS = 200;

/** The node that probes. */
export interface SparePortOrigin {
  readonly nodeId: string;
  readonly vxlanPort: number;
  /** The key slots that WireGuard listens for. */
  readonly slots: readonly KeySlot[];
  /** Its probe of the paths, which waits for peers that begin late. Never rejects. */
  readonly probingPaths: Promise<unknown>;
}

/**
 * Finds out who can reach the port that this node's next key will use. No tunnel tests it until then. Every node
 * listens on its spare port, and sends to both ports of the others. WireGuard ignores these datagrams, which hold
 * only the IDs of the diagnosis and the node.
 */
export async function probeSparePort(
  { probeId, targets, durationMs }: ProbeNetwork,
  { nodeId, vxlanPort, slots, probingPaths }: SparePortOrigin,
  clock: Clock,
  signal: AbortSignal,
): Promise<Omit<TunnelReport, 'handshakes'>> {
  const ports = KEY_SLOTS.map((slot) => wireguardPort(vxlanPort, slot));
  const sparePort = slots.length === 1 ? ports.find((_port, slot) => slot !== slots[0]) : undefined;
  const listener = sparePort === undefined ? undefined : await listen(sparePort);
  const heard = new Set<string>();
  listener?.on('message', (message) => {
    const [id, from] = message.toString('latin1', 0, 200).split(' ');
    const target = targets.find((one) => one.nodeId === from);
    if (id === probeId && target !== undefined) heard.add(target.nodeId);
  });
  // From another port, or a stateful firewall would take the peer's probes for replies.
  const sender = createSocket('udp4').on('error', () => undefined);
  const leastUntilMs = clock.monotonicMs() + durationMs;
  let untilMs = Infinity;
  // One more round, for a peer that has only just begun to listen.
  void probingPaths.then(() => (untilMs = Math.max(leastUntilMs, clock.monotonicMs() + ROUND_MS)));
  while (clock.monotonicMs() < untilMs && !signal.aborted) {
    for (const { address } of targets) {
      for (const port of ports) sender.send(`${probeId} ${nodeId}`, port, address, () => undefined);
    }
    await clock.sleep(ROUND_MS, signal);
  }
  sender.close();
  listener?.close();
  return { heardNodeIds: [...heard], ...(listener !== undefined && sparePort !== undefined && { sparePort }) };
}

/** Undefined if the port is taken, as by another diagnosis. */
function listen(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    const onError = (): void => {
      socket.close();
      resolve(undefined);
    };
    socket.once('error', onError);
    socket.bind({ port, exclusive: true }, () => resolve(socket.off('error', onError).on('error', () => undefined)));
  });
}
