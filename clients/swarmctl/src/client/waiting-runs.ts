import type { JobRun, Service, Task } from '@skep/contracts';
import { failedWith } from '../cli/cli-error.ts';
import type { Connection } from './connection.ts';
import { listNodes, listTasks } from './listing.ts';

/** The runs that are stored as `running`, although none of their tasks has started on a node that is up. */
export async function findWaitingRuns(
  control: Connection['control'],
  services: readonly Service[],
): Promise<ReadonlySet<JobRun>> {
  const jobs = services.filter((service) => activeRunsOf(service).length > 0);
  if (jobs.length === 0) return new Set();
  const [{ nodes }, tasks] = await Promise.all([listNodes(control), listWantedTasks(control, jobs)]);
  const upIds = new Set(nodes.filter(({ status }) => status.state !== 'down').map(({ id }) => id));
  const working = new Set(
    tasks
      .filter(({ nodeId, status }) => upIds.has(nodeId) && (status.state === 'starting' || status.state === 'running'))
      .map(({ serviceId, jobIteration }) => `${serviceId} ${jobIteration}`),
  );
  return new Set(jobs.flatMap((job) => activeRunsOf(job).filter((run) => !working.has(`${job.id} ${run.iteration}`))));
}

function activeRunsOf({ jobStatus }: Service): readonly JobRun[] {
  return jobStatus?.runs.filter(({ state }) => state === 'running') ?? [];
}

async function listWantedTasks(control: Connection['control'], jobs: readonly Service[]): Promise<readonly Task[]> {
  try {
    return await listTasks(control, { services: jobs.map(({ id }) => id), desiredStates: ['running'] });
  } catch (error) {
    // One of the jobs was removed since it was read.
    if (!failedWith(error, 'not-found')) throw error;
    return await listTasks(control, { desiredStates: ['running'] });
  }
}
