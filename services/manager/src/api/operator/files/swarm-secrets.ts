import type { ControlMethods, EnginesMethods } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import { readSwarmSecret } from './read-swarm-secret.ts';

/** The value goes from Swarm into the store, and never to the caller. */
export function swarmSecretImporter(
  { pool, clock }: { readonly pool: EnginePool; readonly clock: Clock },
  createSecret: RpcHandlers<ControlMethods>['createSecret'],
): RpcHandlers<EnginesMethods>['importSwarmSecret'] {
  return async ({ spec, managerNodeId, readerNodeId }, context) => {
    const { name } = spec.annotations;
    try {
      const engines = { manager: pool.engine(managerNodeId), reader: pool.engine(readerNodeId), clock };
      const data = await readSwarmSecret(name, engines, context.signal);
      await createSecret({ spec: { ...spec, data: data.toString('base64') } }, context);
      return {};
    } catch (error) {
      if (!(error instanceof DockerError)) throw error;
      throw new RpcError(
        'failed-precondition',
        `Cannot read Swarm's secret "${name}": ${error.message}. Create it with "swarmctl secret create" instead.`,
      );
    }
  };
}
