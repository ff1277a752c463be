import type { RestoreStackRequest, StackBackup, VolumeOperation } from '@skep/contracts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Action } from '../../components/action.tsx';
import { Loaded, Warnings } from '../../components/layout.tsx';
import { useCall } from '../../session/hooks.ts';
import { call } from '../../session/socket.ts';
import { Origin } from '../revisions.tsx';
import { Replacement } from '../volume/actions.tsx';

export interface Started {
  readonly operation?: VolumeOperation;
  readonly warnings: readonly string[];
}

interface Props {
  readonly stack: string;
  readonly onStarted: (started: Started) => void;
}

export function BackUpAction({ stack, onStarted }: Props): VNode {
  const backUp = (): Promise<void> =>
    call('backUpStack', { stack, allowEmpty: false, deployToken: '' }).then(onStarted);
  return (
    <Action label="Back up" title={`Back up ${stack}`} tone="primary" run={backUp}>
      <p>The stack's pinned volumes are saved as one backup, which records the running revision.</p>
      <p>Each volume's x-backup chooses its method. With pause or stop, its services are briefly unavailable.</p>
    </Action>
  );
}

/** Without a backup, it undoes the stack's latest restore. */
export function RestoreAction({ stack, backup, onStarted }: Props & { readonly backup?: StackBackup }): VNode {
  const undo = backup === undefined;
  const request = { stack, backup: backup?.id ?? '', undo, source: '', skipped: [], allowIncomplete: false };
  const restore = async (form: FormData): Promise<void> => {
    if (!form.has('checked')) throw new Error('Nothing was changed, because the check had not passed.');
    onStarted(await call('restoreStack', { ...request, dataOnly: form.has('dataOnly'), validateOnly: false }));
  };
  return (
    <Action
      label={undo ? 'Undo restore' : 'Restore'}
      title={undo ? `Undo the restore of ${stack}?` : `Restore ${stack}?`}
      tone="danger"
      run={restore}
    >
      <RestorePreview request={request} isRevisionGone={backup?.hasRevision === false} />
    </Action>
  );
}

interface PreviewProps {
  readonly request: Omit<RestoreStackRequest, 'dataOnly' | 'validateOnly'>;
  readonly isRevisionGone: boolean;
}

/** A dry run of the restore. The hidden field `checked`, which submitting needs, exists only once it has passed. */
function RestorePreview({ request, isRevisionGone }: PreviewProps): VNode {
  const [dataOnly, setDataOnly] = useState(isRevisionGone);
  const preview = useCall('restoreStack', { ...request, dataOnly, validateOnly: true });
  return (
    <>
      <label class="check">
        <input type="checkbox" name="dataOnly" checked={dataOnly} onChange={() => setDataOnly(!dataOnly)} />
        Keep the running revision{isRevisionGone && " (the backup's is no longer kept)"}
      </label>
      <Loaded from={preview}>
        {({ volumes, dataAtMs, revision, warnings }) => (
          <>
            <input type="hidden" name="checked" />
            <Replacement volumes={volumes} source={request.undo ? 'the former data' : 'the backup'} atMs={dataAtMs} />
            <Warnings texts={warnings} />
            <p>
              The whole stack will stop, and start again with that data and{' '}
              {revision === undefined ? 'the running revision' : `revision ${revision.number}`}.
            </p>
            {revision && <Origin revision={revision} />}
            <p>The present data is kept, so that this can be undone.</p>
          </>
        )}
      </Loaded>
    </>
  );
}
