import { existsSync } from 'node:fs';
import type { NodeProxyOptions } from './proxy-options.ts';
import type { NodeProxy } from './proxy-plan.ts';

/**
 * Loads the code that drives HAProxy only when there is a plan, or something to remove. A failure does not reject
 * `apply`: it becomes the `problem`, and is retried.
 */
export function createNodeProxy(options: NodeProxyOptions): NodeProxy {
  let loading: Promise<NodeProxy> | undefined;
  let driver: NodeProxy | undefined;
  const load = async (): Promise<NodeProxy> => {
    const { HaproxyDriver } = await import('./haproxy/haproxy-driver.ts');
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
    async probe(probes) {
      return (await driver?.probe(probes)) ?? [];
    },
    get problem() {
      return driver?.problem;
    },
    get isBehind() {
      return driver?.isBehind === true;
    },
  };
}
