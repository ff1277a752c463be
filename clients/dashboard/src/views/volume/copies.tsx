import type { LocalVolume, LocalVolumeCopy } from '@skep/contracts';
import { adviceToKeep } from '@skep/objects';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { formatBytes, formatTime } from '../../components/format.ts';
import { Empty, Notice, Section } from '../../components/layout.tsx';
import { Badge } from '../../components/status.tsx';
import { Table } from '../../components/table.tsx';
import { useCall } from '../../session/hooks.ts';
import { call } from '../../session/socket.ts';
import { describeLastBackup } from './volumes.tsx';

interface CopiesProps {
  readonly volume: LocalVolume;
  /** Undefined if no copy can be removed. */
  readonly onRemoved: (() => void) | undefined;
}

/** An engine reads every file to measure a volume, so sizes are read again only when the volume changes. */
export function Copies({ volume, onRemoved }: CopiesProps): VNode {
  const { name, state, copies } = volume;
  const keyOf = (copy: LocalVolumeCopy): string => `${copy.nodeId}/${copy.name}`;
  const measured = useCall(
    'listLocalVolumes',
    { names: [name], withSizes: true },
    [state, ...copies.map(keyOf)].join(),
  );
  const sizes = new Map(measured.value?.volumes[0]?.copies.map((copy) => [keyOf(copy), copy.sizeBytes]));
  return (
    <Section title="Copies">
      <Table
        rows={copies}
        keyOf={keyOf}
        empty={<Empty title="No node has a copy" />}
        columns={[
          ['Node', ({ hostname }) => hostname],
          ['Name', (copy) => copy.name],
          [
            'State',
            ({ stale, newer, confirmed }) => (
              <>
                <Badge tone={stale ? 'idle' : 'good'}>{stale ? 'stale' : 'current'}</Badge>
                {newer === true && ' may be newer'}
                {!confirmed && ' as last reported'}
              </>
            ),
          ],
          ['Size', (copy) => formatBytes(sizes.get(keyOf(copy)))],
          [
            '',
            (copy) =>
              copy.stale &&
              onRemoved && (
                <div class="actions">
                  <RemoveAction {...{ volume, copy, onRemoved }} sizeBytes={sizes.get(keyOf(copy))} />
                </div>
              ),
          ],
        ]}
      />
    </Section>
  );
}

interface RemoveProps {
  readonly volume: LocalVolume;
  readonly copy: LocalVolumeCopy;
  readonly sizeBytes: number | undefined;
  readonly onRemoved: () => void;
}

/** It never forces, so the manager refuses a copy that may be the last. */
function RemoveAction({ volume, copy, sizeBytes, onRemoved }: RemoveProps): VNode {
  const { name, nodeId, hostname, currentUntilMs, replacedByRestore } = copy;
  const size = sizeBytes === undefined ? '' : ` (${formatBytes(sizeBytes)})`;
  const advice = adviceToKeep(volume, copy);
  const remove = (): Promise<void> => call('removeVolumeCopy', { name, node: nodeId, force: false }).then(onRemoved);
  return (
    <Action label="Remove" title={`Remove the stale copy on ${hostname}?`} tone="danger" run={remove}>
      <Notice tone="warn">
        This deletes {name} and its data{size} from node {hostname} for good.
        {replacedByRestore === true && ' The latest restore can then no longer be undone.'}
      </Notice>
      {advice !== undefined && <Notice tone="bad">{advice}</Notice>}
      <p>
        {currentUntilMs !== undefined && `It held the volume's data until ${formatTime(currentUntilMs)}. `}
        {volume.backedUpAtMs === undefined
          ? 'No backup of the volume is known.'
          : `The volume's last backup is from ${describeLastBackup(volume)}, and is kept.`}
      </p>
      {(volume.doubt !== undefined || volume.remedy !== '') && (
        <p>
          A copy that may be the last needs <code>{`swarmctl volume rm --force --node ${hostname} ${name}`}</code>.
        </p>
      )}
    </Action>
  );
}
