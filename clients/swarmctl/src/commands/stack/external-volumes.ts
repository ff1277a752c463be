import { json } from 'node:stream/consumers';
import type { DesiredService, Problem } from '@skep/deploy';
import { STACK_LABEL } from '@skep/objects';
import { CliError, isFailedCall } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { listNodes } from '../../client/listing.ts';
import { EngineClient, rethrowAsLost } from '../../client/node-engine.ts';

/** External volumes that no node has, which an engine would create empty. Only warns if a node cannot be asked. */
export async function findMissingVolumes(
  connection: Connection,
  services: readonly DesiredService[],
  terminal: Terminal,
): Promise<readonly Problem[]> {
  const external = services
    .flatMap(({ spec }) => spec.task.container.mounts)
    .filter(({ type, source, volume }) => type === 'volume' && source !== '' && !volume?.labels[STACK_LABEL])
    .map(({ source }) => source)
    // A template is expanded for each task.
    .filter((name) => !name.includes('{{'));
  if (external.length === 0) return [];
  const { names, isComplete } = await listVolumes(connection).catch((error: unknown) => {
    if (!(error instanceof CliError) && !isFailedCall(error)) throw error;
    return { names: [] as string[], isComplete: false };
  });
  const missing = [...new Set(external)].filter((name) => !names.includes(name));
  if (missing.length === 0) return [];
  const { nodes } = await listNodes(connection.control);
  const isUnasked = nodes.some(
    ({ status, description }) => description?.engine.version && (status.state !== 'ready' || !description.opensTunnels),
  );
  if (isComplete && !isUnasked) {
    return missing.map((name) => ({
      kind: 'refused',
      message: `volume ${name}: is external, but no node has it. Create it with "docker volume create".`,
    }));
  }
  for (const name of missing)
    warn(terminal, `external volume ${name} was not found, but not every node could be asked.`);
  return [];
}

async function listVolumes(connection: Connection): Promise<{ names: string[]; isComplete: boolean }> {
  const response = await EngineClient.ofCluster(connection).open({ method: 'GET', path: '/volumes' });
  const { Volumes } = (await json(response).catch(rethrowAsLost)) as { Volumes: readonly { Name: string }[] };
  return { names: Volumes.map(({ Name }) => Name), isComplete: response.headers.warning === undefined };
}
