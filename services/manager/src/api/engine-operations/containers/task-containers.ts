// A task's container runs once. Started again, it would run beside the task that has replaced it, or repeat its work.
import { type ContainerInspection, DockerError } from '@skep/docker-api';
import { NODE_ID_LABEL } from '@skep/objects';
import type { Located } from '../../../engines/pool/engine-pool.ts';
import type { OperationCall } from '../operation-call.ts';
import { recordOf } from './standalone-records.ts';

/** For a start or restart. False for any other container. Throws DockerError for a task's that does not run. */
export async function isRunningTask(call: OperationCall, { engine, id }: Located): Promise<boolean> {
  const { Name, State, Config } = await engine.json<ContainerInspection>({
    path: `/containers/${id}/json`,
    signal: call.signal,
  });
  const service = Config.Labels?.['com.docker.swarm.service.name'];
  if (service === undefined || Config.Labels?.[NODE_ID_LABEL] === undefined) return false;
  // A copy of a task's container may have its labels.
  if ((await recordOf(call, id, { fresh: true })) !== undefined) return false;
  if (State.Running) return true;
  throw new DockerError(
    409,
    `Container ${Name.slice(1)} is a task, which only its node may start. ` +
      `To run its program again, use "docker service update --force ${service}".`,
  );
}
