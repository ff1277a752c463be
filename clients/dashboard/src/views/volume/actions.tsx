import type { BackupMethod, LocalVolume, VolumeOperation, VolumeSnapshot } from '@skep/contracts';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { byName, formatAge, formatTime } from '../../components/format.ts';
import { Notice } from '../../components/layout.tsx';
import { cluster } from '../../session/cluster.ts';
import { call } from '../../session/socket.ts';

export interface Started {
  readonly operation: VolumeOperation;
  readonly warnings?: readonly string[];
}

interface Props {
  readonly volume: LocalVolume;
  readonly onStarted: (started: Started) => void;
}

export function MoveAction({ volume: { name, nodeId }, onStarted }: Props): VNode {
  const move = (form: FormData): Promise<void> =>
    call('moveVolume', { name, node: form.get('node') as string }).then(({ operation, warnings }) =>
      onStarted({ operation, warnings: warnings?.items ?? [] }),
    );
  return (
    <Action label="Move" title={`Move ${name}`} run={move}>
      <NodeChoice fallback="Let the cluster choose" exceptId={nodeId} />
      <p>
        The volume is copied while its services run. They stop for the last changes, and start on the new node. Volumes
        that a service mounts together move together. The old copy is kept.
      </p>
    </Action>
  );
}

export function BackUpAction({ volume: { name }, onStarted }: Props): VNode {
  const backUp = (form: FormData): Promise<void> => {
    const method = form.get('method') as BackupMethod | '';
    return call('backUpVolume', { name, allowEmpty: false, ...(method !== '' && { method }) }).then(onStarted);
  };
  return (
    <Action label="Back up" title={`Back up ${name}`} tone="primary" run={backUp}>
      <label>
        Method
        <select name="method">
          <option value="">As in its x-backup, or else pause</option>
          <option value="stop">stop: its services stop briefly</option>
          <option value="pause">pause: its services are frozen</option>
          <option value="live">live: not safe for a database</option>
          <option value="dump">dump: runs its dump command</option>
        </select>
      </label>
      <p>With the method stop, the volume's services are unavailable while the last changes are copied.</p>
    </Action>
  );
}

interface RestoreProps extends Pick<Props, 'onStarted'> {
  /** Undefined if only its backups are left. */
  readonly volume: LocalVolume | undefined;
  readonly snapshot: VolumeSnapshot;
}

export function RestoreAction({ volume, snapshot, onStarted }: RestoreProps): VNode {
  const name = snapshot.volume;
  const restore = (form: FormData): Promise<void> =>
    call('restoreVolume', { name, snapshot: snapshot.id, node: form.get('node') as string, source: '' }).then(
      onStarted,
    );
  return (
    <Action label="Restore" title={`Restore ${name}?`} tone="danger" run={restore}>
      <Replacement volumes={[name]} source="the backup" atMs={snapshot.takenAtMs} />
      {volume && <Restarts volume={volume} data="the restored data" />}
      {volume !== undefined && <p>The present data is kept on its node, as another volume.</p>}
      <NodeChoice fallback="Its own node, or another if that is unavailable" />
    </Action>
  );
}

interface VerifyProps {
  readonly takenAtMs: number;
  readonly verify: () => Promise<void>;
}

/** The button that verifies a backup of a volume or of a stack. */
export function VerifyAction({ takenAtMs, verify }: VerifyProps): VNode {
  return (
    <Action label="Verify" title={`Verify the backup from ${formatTime(takenAtMs)}?`} run={verify}>
      <p>
        The backup is restored into scratch volumes. An isolated copy of the service must then pass its health check,
        and the check command of the volume's x-backup. The result says how much that proved.
      </p>
      <p>The live service is not touched.</p>
    </Action>
  );
}

/** The button that undoes a restore. It is shown only while a node has the data that the restore replaced. */
export function UndoAction({ volume, onStarted }: Props): VNode | null {
  const { name, copies } = volume;
  const copy = copies.find(({ replacedByRestore }) => replacedByRestore === true);
  if (copy === undefined) return null;
  const until = copy.currentUntilMs === undefined ? '' : `, as it was at ${formatTime(copy.currentUntilMs)}`;
  const undo = (): Promise<void> => call('undoVolumeRestore', { name }).then(onStarted);
  return (
    <Action label="Undo restore" title={`Undo the restore of ${name}?`} tone="danger" run={undo}>
      <Notice tone="warn">
        This swaps back the data in {copy.name} on node {copy.hostname}
        {until}. What was written since then will no longer be in the volume.
      </Notice>
      <Restarts volume={volume} data="that data" />
      <p>
        Volumes that were restored together are swapped back together. The present data is kept, so a second undo
        returns to it.
      </p>
    </Action>
  );
}

interface ReplacementProps {
  readonly volumes: readonly string[];
  readonly source: string;
  readonly atMs: number;
}

/** Warns that a restore replaces the volumes' present data. */
export function Replacement({ volumes, source, atMs }: ReplacementProps): VNode {
  return (
    <Notice tone="warn">
      This replaces the data of {volumes.join(', ')} with {source}
      {atMs > 0 && ` from ${formatTime(atMs)} (${formatAge(atMs)})`}. What was written since then will no longer be in
      the {volumes.length === 1 ? 'volume' : 'volumes'}.
    </Notice>
  );
}

function Restarts({ volume, data }: { readonly volume: LocalVolume; readonly data: string }): VNode | null {
  const users = [...volume.services, ...volume.containers];
  if (users.length === 0) return null;
  return (
    <p>
      These will stop, and start again with {data}: {users.join(', ')}.
    </p>
  );
}

function NodeChoice({ fallback, exceptId }: { readonly fallback: string; readonly exceptId?: string }): VNode {
  const nodes = [...cluster().nodes.values()].filter(
    ({ id, state, availability, hasWorker }) =>
      id !== exceptId && hasWorker && state === 'ready' && availability === 'active',
  );
  return (
    <label>
      Node
      <select name="node">
        <option value="">{fallback}</option>
        {nodes.sort(byName).map(({ id, name }) => (
          <option key={id} value={id}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}
