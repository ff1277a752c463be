import { connect } from 'node:net';
import { localAddressOf, type RoutingInput } from './routing-input.ts';

/** The task is on this machine, so its kernel answers at once unless it drops the attempt. */
const CONNECT_TIMEOUT_MS = 500;

/** `silent` is any outcome but an answer. A busy task is silent while its accept queue is full. */
export type ProbeOutcome = 'accepted' | 'refused' | 'silent';

/** A task's routed ports, at the address that proxies use. */
export interface ProbeTarget {
  readonly address: string;
  readonly ports: readonly number[];
  readonly onHost: boolean;
}

/** What probing needs from the node's network. */
export interface PortProbes {
  /** By task ID. */
  targets(): ReadonlyMap<string, ProbeTarget>;
  connect(address: string, port: number): Promise<ProbeOutcome>;
  listeners(pid: number): Promise<readonly string[]>;
  /** Resolves once proxies on other nodes can reach the targets. */
  openPaths(signal: AbortSignal): Promise<void>;
}

export function probeTargetsOf(input: RoutingInput | undefined): ReadonlyMap<string, ProbeTarget> {
  const targets = new Map<string, ProbeTarget>();
  if (input === undefined) return targets;
  for (const routed of input.state.routing?.ports ?? []) {
    const { taskId, port, onHost } = routed;
    const address = localAddressOf(routed, input);
    const ports = [...(targets.get(taskId)?.ports ?? []), port];
    if (address !== undefined) targets.set(taskId, { address, ports, onHost });
  }
  return targets;
}

/** Opens a TCP connection, and closes it without sending anything. */
export function probePort(host: string, port: number): Promise<ProbeOutcome> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS });
    const end = (outcome: ProbeOutcome): void => {
      socket.destroy();
      resolve(outcome);
    };
    socket.on('connect', () => end('accepted'));
    socket.on('timeout', () => end('silent'));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => end(code === 'ECONNREFUSED' ? 'refused' : 'silent'));
  });
}
