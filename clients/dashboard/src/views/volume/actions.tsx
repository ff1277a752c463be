import type { BackupMethod, LocalVolume, VolumeOperation, VolumeSnapshot } from '@skep/contracts';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { byName, formatTime } from '../../components/format.ts';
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
          <option value="">As in its x-backup, or else stop</option>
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
  const users = [...(volume?.services ?? []), ...(volume?.containers ?? [])];
  const restore = (form: FormData): Promise<void> =>
    call('restoreVolume', { name, snapshot: snapshot.id, node: form.get('node') as string, source: '' }).then(
      onStarted,
    );
  return (
    <Action label="Restore" title={`Restore ${name}?`} tone="danger" run={restore}>
      <Notice tone="warn">
        This replaces the data of {name} with the backup from {formatTime(snapshot.takenAtMs)}. What was written since
        then will no longer be in the volume.
      </Notice>
      {users.length > 0 && <p>These will stop, and start again with the restored data: {users.join(', ')}.</p>}
      {volume !== undefined && <p>The present data is kept on its node, as another volume.</p>}
      <NodeChoice fallback="Its own node, or another if that is unavailable" />
    </Action>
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
