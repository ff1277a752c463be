import type { LocalVolume, StackBackup } from '@skep/contracts';
import { readLatestOperations, type ServiceSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { formatBytes, formatTime } from '../../components/format.ts';
import { Empty, Loaded, Notice, Spinner, Warnings } from '../../components/layout.tsx';
import { Badge } from '../../components/status.tsx';
import { idOf, Table } from '../../components/table.tsx';
import { hasRole } from '../../session/cluster.ts';
import { useCall, useLoad } from '../../session/hooks.ts';
import { listStackBackups, useTick } from '../../session/polling.ts';
import { call } from '../../session/socket.ts';
import { VerifyAction } from '../volume/actions.tsx';
import { BackupId, BackupList } from '../volume/backup-list.tsx';
import { Operation, PROGRESS_PERIOD_MS, readOperation } from '../volume/operation.tsx';
import { LISTING_PERIOD_MS, volumesOfStack } from '../volume/volumes.tsx';
import { BackUpAction, RestoreAction, type Started } from './actions.tsx';

interface Props {
  readonly stack: string;
  readonly services: readonly ServiceSummary[];
}

export function StackBackups({ stack, services }: Props): VNode {
  const local = useCall('listLocalVolumes', { names: [], withSizes: false, stale: true }, useTick(LISTING_PERIOD_MS));
  return (
    <Loaded from={local}>
      {({ volumes }) => <Operations stack={stack} volumes={volumesOfStack(volumes, stack, services)} />}
    </Loaded>
  );
}

/** Operations are found through the volumes, so those that others have started show too. */
function Operations({ stack, volumes }: { readonly stack: string; readonly volumes: readonly LocalVolume[] }): VNode {
  const [started, setStarted] = useState<Started>();
  const names = volumes.filter(({ state }) => state !== 'unpinned').map(({ name }) => name);
  const progress = useLoad(
    () => readLatestOperations(names, readOperation),
    stack,
    `${useTick(PROGRESS_PERIOD_MS)} ${started?.operation?.id}`,
  );
  const operations = progress.value?.map(({ operation }) => operation) ?? [];
  // The latest end of any operation. It never decreases, so the start of an operation does not reload the backups.
  const endedAtMs = useRef(0);
  endedAtMs.current = Math.max(endedAtMs.current, ...operations.map((operation) => operation.endedAtMs));
  const canAct = hasRole('operator') && operations.every(({ state }) => state !== 'running');
  if (progress.value === undefined && progress.error === undefined) return <Spinner />;
  return (
    <>
      {progress.error !== undefined && <Notice tone="bad">{progress.error}</Notice>}
      <Warnings texts={started?.warnings} />
      {progress.value?.map((one) => (
        <Operation key={one.operation.id} progress={one} />
      ))}
      <Backups
        stack={stack}
        endedAtMs={endedAtMs.current}
        canUndo={volumes.some(({ copies }) => copies.some(({ replacedByRestore }) => replacedByRestore))}
        onStarted={canAct ? setStarted : undefined}
      />
    </>
  );
}

interface BackupsProps {
  readonly stack: string;
  /** When an operation last ended. Only a change of this reloads the list, which is slow and may cost money. */
  readonly endedAtMs: number;
  readonly canUndo: boolean;
  /** Undefined if no operation can be started. */
  readonly onStarted: ((started: Started) => void) | undefined;
}

function Backups({ stack, endedAtMs, canUndo, onStarted }: BackupsProps): VNode {
  const listing = useLoad(() => listStackBackups(stack), stack, endedAtMs);
  const actions = onStarted && (
    <div class="actions">
      {canUndo && <RestoreAction {...{ stack, onStarted }} />}
      <BackUpAction {...{ stack, onStarted }} />
    </div>
  );
  return (
    <BackupList listing={listing} actions={actions}>
      {({ backups }) => (
        <Table
          rows={backups.toReversed()}
          keyOf={idOf}
          empty={<Empty title="No backups yet" />}
          columns={[
            ['Taken', ({ takenAtMs }) => <time>{formatTime(takenAtMs)}</time>],
            ['ID', ({ id, verified }) => <BackupId id={id} verified={verified} />],
            ['Revision', (backup) => <RecordedRevision backup={backup} />],
            ['Volumes', ({ parts }) => parts.map(({ partOf, volume }) => partOf?.key ?? volume).join(', ')],
            ['Size', ({ parts }) => formatBytes(parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0))],
            [
              '',
              (backup) =>
                onStarted && (
                  <div class="actions">
                    <VerifyAction
                      takenAtMs={backup.takenAtMs}
                      verify={() => call('verifyStack', { stack, backup: backup.id }).then(onStarted)}
                    />
                    <RestoreAction {...{ stack, backup, onStarted }} />
                  </div>
                ),
            ],
          ]}
        />
      )}
    </BackupList>
  );
}

function RecordedRevision({ backup }: { readonly backup: StackBackup }): VNode {
  const { revision, hasRevision, commit, beforeRelease } = backup;
  return (
    <>
      {revision === 0 ? 'not recorded' : `${revision}${hasRevision ? '' : ' (no longer kept)'}`}{' '}
      {beforeRelease !== undefined && <Badge tone="idle">before release {beforeRelease}</Badge>}
      {commit !== '' && <p class="muted">{commit}</p>}
    </>
  );
}
