import { mustRunCommand, releasedProgram } from '@skep/testing';
import type { RecordedCluster } from './recorded-cluster.ts';
import { type Swarmctl, TIMEOUT_MS } from './workload.ts';

/** Releases from this feature level on are recorded with a user's bundle, and with its TLS context. */
export const USER_LEVEL = 11;
export const USER = 'alice';

/** A swarmctl that uses the context USER in `config`. It runs on the worker's host, which reaches the manager. */
export function swarmctlOfUser({ manager, worker }: RecordedCluster, config: string): Swarmctl {
  return (...args) =>
    mustRunCommand([...worker.host.enterCommand, releasedProgram('swarmctl', manager.release), ...args], {
      env: { SKEP_CONFIG: config, SKEP_CONTEXT: USER },
      timeoutMs: TIMEOUT_MS,
    });
}

/** Creates the admin USER, writes its `bundle`, and imports that into `config`. */
export async function createUser(cluster: RecordedCluster, bundle: string, config: string): Promise<void> {
  await cluster.swarmctlOn(cluster.manager)('user', 'create', USER, '--role', 'admin', '--output', bundle);
  await swarmctlOfUser(cluster, config)('context', 'import', USER, bundle);
}
