import { existsSync } from 'node:fs';
import type { IprouteHost } from '@skep/adapter-iproute';
import type { Registry } from '@skep/adapter-prometheus';
import type { Clock, CommandRunner, Logger } from '@skep/ports';
import type { NodeProxy } from './proxy-plan.ts';

export interface NodeProxyOptions {
  /** The proxy's own directory for keys, which outlasts a reboot. It is created and removed as needed. */
  readonly stateDirectory: string;
  /** The proxy's own directory for sockets and generated files, which is created and removed likewise. */
  readonly runDirectory: string;
  /** Where the access log goes. Default: the state directory. */
  readonly logDirectory?: string | undefined;
  readonly host: Pick<IprouteHost, 'listeners' | 'ownerOf'>;
  readonly commands: CommandRunner;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the metrics of routes. */
  readonly registry?: Registry | undefined;
  /** Called when `problem` changes, also between calls of `apply`. */
  readonly onProblemChange?: (() => void) | undefined;
  /** Ends the supervision of HAProxy, which keeps running. */
  readonly signal: AbortSignal;
}

/**
 * Loads the code that drives HAProxy only when there is a plan, or something to remove. A failure does not reject
 * `apply`: it becomes the `problem`, and is retried.
 */
export function createNodeProxy(options: NodeProxyOptions): NodeProxy {
  let loading: Promise<NodeProxy> | undefined;
  let driver: NodeProxy | undefined;
  const load = async (): Promise<NodeProxy> => {
    const { HaproxyDriver } = await import('./haproxy-driver.ts');
    driver = new HaproxyDriver(options);
    return driver;
  };
  const isUnused = (): boolean =>
    loading === undefined && !existsSync(options.runDirectory) && !existsSync(options.stateDirectory);
  return {
    async apply(plan) {
      if (plan === undefined && isUnused()) return;
      await (await (loading ??= load())).apply(plan);
    },
    async drainingBackends() {
      return (await (await loading)?.drainingBackends()) ?? new Set();
    },
    get problem() {
      return driver?.problem;
    },
  };
}
