// What the lists of a volume's backups and of a stack's have in common.
import type { VolumeOperation } from '@skep/contracts';
import type { ComponentChildren, VNode } from 'preact';
import { formatTime } from '../../components/format.ts';
import { Empty, Loaded, Notice, Section } from '../../components/layout.tsx';
import { Badge } from '../../components/status.tsx';
import type { Loading } from '../../session/hooks.ts';
import { nounOf, subjectOf } from './operation.tsx';

/** The length of a backup's ID as restic shows it. */
const SHORT_ID_LENGTH = 8;
const FAILURES_SHOWN_MAX = 3;

interface Props<T> {
  readonly listing: Loading<T>;
  /** The volume whose page this is. */
  readonly name?: string;
  readonly actions?: ComponentChildren;
  readonly children: (value: T) => ComponentChildren;
}

/** Without a repository, the listing's error says how to set one. */
export function BackupList<T extends { readonly failures: readonly VolumeOperation[] }>({
  listing,
  name,
  actions,
  children,
}: Props<T>): VNode {
  return (
    <Section title="Backups" actions={actions}>
      {listing.value?.failures.slice(0, FAILURES_SHOWN_MAX).map((failure) => (
        <Notice key={failure.id} tone="bad">
          The {nounOf(failure)}
          {subjectOf(failure, name)} at {formatTime(failure.endedAtMs)} failed. {failure.error}
        </Notice>
      ))}
      {listing.error !== undefined ? (
        <Empty title="Backups cannot be listed">{listing.error}</Empty>
      ) : (
        <Loaded from={listing}>{children}</Loaded>
      )}
    </Section>
  );
}

export function BackupId({ id, verified }: { readonly id: string; readonly verified?: boolean | undefined }): VNode {
  return (
    <>
      <code>{id.slice(0, SHORT_ID_LENGTH)}</code> {verified === true && <Badge tone="good">verified</Badge>}
      {verified === false && <Badge tone="bad">failed verification</Badge>}
    </>
  );
}
