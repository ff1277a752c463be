import type { GetServiceResponse, UpdateState } from '@skep/contracts';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { Message } from '../../components/layout.tsx';
import { LastLines } from '../../components/logs.tsx';
import { cluster, countsOf, hasRole } from '../../session/cluster.ts';
import { hasFailed, imageOf, rollbackTargetOf, RolloutActions, type ServiceDetails } from './actions.tsx';

const TITLES: Partial<Record<UpdateState, string>> = {
  updating: 'Updating',
  canary: 'Canaries are running',
  paused: 'The update is paused',
  'rollback-started': 'Rolling back',
  'rollback-paused': 'The rollback is paused',
  'rollback-completed': 'The last update was rolled back',
};

/** The progress of an update, or how it failed. */
export function Rollout({ service, details }: ServiceDetails): VNode | null {
  const { update } = service;
  const title = update && TITLES[update.state];
  if (update === undefined || title === undefined) return null;
  const { updatedTasks = 0, desiredTasks = countsOf(service).desired } = details?.status ?? {};
  const isFailed = details !== undefined && hasFailed(details);
  return (
    <section class="card rollout" aria-label="Rollout">
      <div>
        <strong>{isFailed ? `The ${update.state === 'paused' ? 'update' : 'rollback'} failed` : title}</strong>{' '}
        {update.state !== 'rollback-completed' && (
          <>
            <span class="muted">
              {updatedTasks} of {desiredTasks} tasks updated
            </span>
            <progress aria-label="Tasks updated" max={desiredTasks} value={updatedTasks} />
          </>
        )}
        {isFailed ? (
          <WayBack details={details} />
        ) : (
          <p class="muted">
            <Message>{update.message}</Message>
          </p>
        )}
      </div>
      {hasRole('operator') && details && <RolloutActions details={details} />}
      {details?.updateFailure !== undefined && <Failure details={details} cause={details.updateFailure} />}
    </section>
  );
}

function WayBack({ details }: { readonly details: GetServiceResponse }): VNode {
  const target = rollbackTargetOf(details);
  if (target === undefined) return <p>There is no earlier version that was fully rolled out.</p>;
  return (
    <p>
      A rollback returns to version {target.version}, with the image <code>{imageOf(target.spec)}</code>.
    </p>
  );
}

function Failure({ details, cause }: { readonly details: GetServiceResponse; readonly cause: string }): VNode {
  const picture = cluster();
  const { id, updateStatus } = details.service;
  const namedId = /\btask ([0-9a-z]{20,})\b/.exec(cause)?.[1];
  // Repeated failures soon push the named task out of the task history, so the newest failed task is the fallback.
  const [newest] = picture
    .tasksOfService(id)
    .filter(
      ({ state, atMs }) => (state === 'failed' || state === 'rejected') && atMs >= (updateStatus?.startedAtMs ?? 0),
    )
    .sort((a, b) => b.atMs - a.atMs);
  const task = picture.tasks.get(namedId ?? '') ?? newest;
  const taskId = task?.id ?? namedId;
  return (
    <div class="failure">
      {hasFailed(details) && (task === undefined || task.note === '') && <p>It stopped {cause}.</p>}
      {taskId !== undefined && (
        <>
          <p>
            Last lines of <Link href={`/tasks/${taskId}/logs`}>{task ? picture.nameOfTask(task) : 'the task'}</Link>
            {task?.note && <span class="muted"> ({task.note})</span>}
          </p>
          <LastLines taskId={taskId} />
        </>
      )}
    </div>
  );
}
