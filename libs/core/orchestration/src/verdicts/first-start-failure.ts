// Many programs initialise a volume only if it is empty. After a first start that failed halfway, the next succeeds.
import type { WatchedChange } from '@skep/contracts';
import { resolveDependencies } from '@skep/objects';
import { type Census, changedAtMs } from './census.ts';
import type { Failure } from './find-failure.ts';

interface FirstStartFailure {
  readonly text: string;
  /** Set where Compose would have failed too. Otherwise the task may only have waited for another service. */
  readonly failure?: Failure;
}

/** The first task of a new volume, if it has started and failed since the change. */
export function findFirstStartFailure(
  { rules: { context }, withExits }: Census,
  change: WatchedChange,
  sinceMs: number,
): FirstStartFailure | undefined {
  const task = withExits
    .flatMap(({ exits }) => exits)
    .find((one) => one.status.firstStart && (one.status.runningSinceMs ?? changedAtMs(one)) >= sinceMs);
  if (task?.status.firstStart === undefined) return undefined;
  const { volume, hasHealthCheck } = task.status.firstStart;
  const isHealthAwaited = context.view
    .list('service')
    .flatMap(({ spec }) => resolveDependencies(spec))
    .some(({ service, condition }) => service === task.serviceName && condition === 'healthy');
  const text =
    `the first task on the new volume "${volume}" failed, so the volume may be half initialised. To start again, ` +
    `remove the service, and ${volume.startsWith('/') ? 'empty that folder' : `run "swarmctl volume rm ${volume}"`}`;
  const fails = hasHealthCheck && !change.unchanged && (isHealthAwaited || change.withoutRestartPolicy === true);
  return fails ? { text, failure: { failure: 'given-up', message: text } } : { text };
}
