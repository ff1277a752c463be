import type { VolumeOperation, WatchVolumeOperationResponse } from '@skep/contracts';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { formatDuration, formatTime } from '../../components/format.ts';
import { Message, Notice } from '../../components/layout.tsx';
import { Badge } from '../../components/status.tsx';
import { cluster, hasRole } from '../../session/cluster.ts';
import { call, type CallError, openCall } from '../../session/socket.ts';
import { OperationStep } from './operation-step.tsx';

export const PROGRESS_PERIOD_MS = 1_000;

const TITLES = { move: 'Move', backup: 'Backup', restore: 'Restore', verification: 'Verification' } as const;
const TONES = { running: 'busy', succeeded: 'good', failed: 'bad', cancelled: 'idle' } as const;

/** What users call the operation. */
export function nounOf({ kind, verifies }: VolumeOperation): keyof typeof TITLES {
  return verifies === true ? 'verification' : kind;
}

/** The words after `nounOf`, such as " of stack shop". `shown` is the page's own volume, which needs no mention. */
export function subjectOf({ stack, volumes }: VolumeOperation, shown?: string): string {
  if (stack !== undefined) return ` of stack ${stack.name}`;
  return volumes.every((name) => name === shown) ? '' : ` of ${volumes.join(', ')}`;
}

/** The running operation, or else the latest. Undefined if the volume has had none. */
export function readOperation(name: string): Promise<WatchVolumeOperationResponse | undefined> {
  return new Promise((resolve, reject) => {
    const watch = openCall('watchVolumeOperation', { name, operationId: '' }, (response) => {
      watch.cancel();
      resolve(response);
    });
    watch.ended.then(
      () => resolve(undefined),
      (error: CallError) => (error.code === 'not-found' ? resolve(undefined) : reject(error)),
    );
  });
}

export function Operation({
  name,
  progress,
}: {
  /** The volume whose page this is. */
  readonly name?: string;
  readonly progress: WatchVolumeOperationResponse;
}): VNode {
  const { operation } = progress;
  const { state, volumes, stack, targetNodeId, error, notes, cancelRequested, unhealthy } = operation;
  const kind = nounOf(operation);
  const title = kind === 'restore' && 'copies' in operation.parameters ? 'Undo of the restore' : TITLES[kind];
  const isRunning = state === 'running';
  const hasPlace = targetNodeId !== '' && stack === undefined;
  const place = hasPlace ? ` ${kind === 'move' ? 'to' : 'on'} ${cluster().nameOfNode(targetNodeId)}` : '';
  const { startedAtMs, endedAtMs } = operation;
  // The list of backups shows a backup's time, so its duration is shown here instead of a second time.
  const isListed = kind === 'backup' && state === 'succeeded';
  const when = isListed ? `took ${formatDuration(endedAtMs - startedAtMs)}` : formatTime(endedAtMs || startedAtMs);
  return (
    <section class="card rollout" aria-label="Latest operation">
      <div>
        <div class="title">
          <strong>{`${title}${subjectOf(operation, name)}${place}`}</strong>
          {state === 'succeeded' && unhealthy !== undefined ? (
            <Badge tone="bad">done, but not healthy</Badge>
          ) : (
            <Badge tone={TONES[state]}>{isRunning && cancelRequested ? 'cancelling' : state}</Badge>
          )}
          <span class="muted">{when}</span>
        </div>
        {isRunning && <OperationStep progress={progress} />}
        {error !== '' && (
          <p>
            <Message>{error}</Message>
          </p>
        )}
        {unhealthy !== undefined && <Notice tone="bad">{unhealthy}</Notice>}
        {notes.map((note) => (
          <p key={note} class="muted">
            <Message>{note}</Message>
          </p>
        ))}
      </div>
      {isRunning && !cancelRequested && hasRole('operator') && (
        <Action
          label="Stop"
          title={`Stop the ${kind}${subjectOf(operation, name)}?`}
          tone="danger"
          run={() => call('cancelVolumeOperation', { name: name ?? volumes[0] ?? '' })}
        >
          <p>
            The {stack === undefined ? 'volume' : 'stack'} stays as it was before the {kind}.
          </p>
        </Action>
      )}
    </section>
  );
}
