import type { LocalVolume } from '@skep/contracts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { describeSchedule, formatBytes, formatTime } from '../../components/format.ts';
import { Empty, Facts, Loaded, Notice, Page, Warnings } from '../../components/layout.tsx';
import { StackLink } from '../../components/service-links.tsx';
import { Problems } from '../../components/status.tsx';
import { idOf, Table } from '../../components/table.tsx';
import { hasRole, problemsAbout } from '../../session/cluster.ts';
import { useCall, useLoad } from '../../session/hooks.ts';
import { listVolumeBackups, useTick } from '../../session/polling.ts';
import { call } from '../../session/socket.ts';
import { BackUpAction, MoveAction, RestoreAction, type Started, UndoAction, VerifyAction } from './actions.tsx';
import { BackupId, BackupList } from './backup-list.tsx';
import { Copies } from './copies.tsx';
import { Operation, PROGRESS_PERIOD_MS, readOperation } from './operation.tsx';
import {
  describeLastBackup,
  describeVerifiedBackup,
  LISTING_PERIOD_MS,
  VolumeBadge,
  VolumePlace,
  VolumeUsers,
} from './volumes.tsx';

export function VolumePage({ name }: { readonly name: string }): VNode {
  const [started, setStarted] = useState<Started>();
  const [removalCount, setRemovalCount] = useState(0);
  const progress = useLoad(() => readOperation(name), name, `${useTick(PROGRESS_PERIOD_MS)} ${started?.operation.id}`);
  const operation = progress.value?.operation;
  const request = { names: [name], withSizes: false, stale: true };
  const listing = useCall(
    'listLocalVolumes',
    request,
    `${useTick(LISTING_PERIOD_MS)} ${operation?.id} ${operation?.state} ${removalCount}`,
  );
  const volume = listing.value?.volumes.find((one) => one.name === name);
  const canAct = hasRole('operator') && operation?.state !== 'running';
  const problems = problemsAbout('volume', name);
  return (
    <Page
      title={name}
      parent={['/volumes', 'Volumes']}
      status={volume && <VolumeBadge volume={volume} />}
      actions={
        canAct &&
        volume && (
          <>
            <UndoAction volume={volume} onStarted={setStarted} />
            {volume.state === 'pinned' && <MoveAction volume={volume} onStarted={setStarted} />}
            {volume.state === 'pinned' && <BackUpAction volume={volume} onStarted={setStarted} />}
          </>
        )
      }
    >
      {problems.length > 0 && <Problems problems={problems} isLinked={false} />}
      {volume?.doubt !== undefined && (
        <Notice tone="bad">
          This volume may not be pinned to its newest copy, so no task starts with it. {volume.doubt}
        </Notice>
      )}
      <Warnings
        texts={[
          ...(listing.value?.warnings ?? []),
          ...(started?.warnings ?? []),
          ...(volume?.remedy ? [volume.remedy] : []),
        ]}
      />
      {progress.value && <Operation name={name} progress={progress.value} />}
      <Loaded from={listing}>
        {() => (
          <>
            {volume === undefined ? (
              <Empty title="There is no such local volume">
                It may have been removed, or belong to a stack that you cannot see.
              </Empty>
            ) : (
              <Facts
                facts={[
                  ['Node', <VolumePlace key="node" volume={volume} />],
                  ['Stack', <StackLink key="stack" name={volume.stack} />],
                  ['Used by', <VolumeUsers key="users" volume={volume} />],
                  ['Driver', volume.driver],
                  ['Last backup', describeLastBackup(volume)],
                  ['Backup schedule', describeSchedule(volume.backupSchedule)],
                  ['Verified backup', describeVerifiedBackup(volume)],
                  ['Verify schedule', describeSchedule(volume.verifySchedule)],
                ]}
              />
            )}
            <Backups name={name} volume={volume} onStarted={canAct ? setStarted : undefined} />
            {volume && (
              <Copies volume={volume} onRemoved={canAct ? () => setRemovalCount(removalCount + 1) : undefined} />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

interface BackupsProps {
  readonly name: string;
  readonly volume: LocalVolume | undefined;
  /** Undefined if no operation can be started. */
  readonly onStarted: ((started: Started) => void) | undefined;
}

/** Reading the repository is slow and may cost money, so it is repeated only when the volume changes. */
function Backups({ name, volume, onStarted }: BackupsProps): VNode {
  const { backedUpAtMs, state, verifying, verified: proof, verificationFailed } = volume ?? {};
  const listing = useLoad(
    () => listVolumeBackups(name),
    name,
    [backedUpAtMs, state === 'backing-up', verifying, proof?.verifiedAtMs, verificationFailed].join(),
  );
  return (
    <BackupList listing={listing} name={name}>
      {({ snapshots }) => (
        <Table
          rows={snapshots.toReversed()}
          keyOf={idOf}
          empty={<Empty title="No backups yet" />}
          columns={[
            ['Taken', ({ takenAtMs }) => <time>{formatTime(takenAtMs)}</time>],
            [
              'ID',
              ({ id, verified, partOf, stack }) => (
                <>
                  <BackupId id={id} verified={verified} />
                  {partOf && (
                    <p class="muted">
                      part of backup <code>{partOf.id}</code> of stack {stack}
                    </p>
                  )}
                </>
              ),
            ],
            ['Method', ({ method }) => method],
            ['Files', ({ fileCount }) => fileCount.toLocaleString()],
            ['Size', ({ sizeBytes }) => formatBytes(sizeBytes)],
            [
              '',
              (snapshot) =>
                onStarted && (
                  <div class="actions">
                    {volume && (
                      <VerifyAction
                        takenAtMs={snapshot.takenAtMs}
                        verify={() => call('verifyVolume', { name, snapshot: snapshot.id }).then(onStarted)}
                      />
                    )}
                    <RestoreAction {...{ volume, snapshot, onStarted }} />
                  </div>
                ),
            ],
          ]}
        />
      )}
    </BackupList>
  );
}
