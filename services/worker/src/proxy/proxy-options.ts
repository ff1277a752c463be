import type { IprouteHost } from '@skep/adapter-iproute';
import type { Registry } from '@skep/adapter-prometheus';
import type { TrafficReport } from '@skep/contracts';
import type { Clock, CommandRunner, Logger } from '@skep/ports';

export interface NodeProxyOptions {
  /** The proxy's own directory for keys, which outlasts a reboot. It is created and removed as needed. */
  readonly stateDirectory: string;
  /** The proxy's own directory for sockets and generated files, which is created and removed likewise. */
  readonly runDirectory: string;
  /** Where the access log goes. Default: the state directory. */
  readonly logDirectory?: string | undefined;
  readonly host: Pick<IprouteHost, 'listeners' | 'ownerOf' | 'resetConnections'>;
  readonly commands: CommandRunner;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the metrics of routes. */
  readonly registry?: Registry | undefined;
  /** Receives what HAProxy has answered, for the leader. */
  readonly onTraffic?: ((report: TrafficReport) => void) | undefined;
  /** Called when `problem` changes, also between calls of `apply`. */
  readonly onProblemChange?: (() => void) | undefined;
  /** Ends the supervision of HAProxy, which keeps running. */
  readonly signal: AbortSignal;
}
