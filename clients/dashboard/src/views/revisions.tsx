import type { GetRevisionChangesResponse, ListRevisionsResponse, RevisionState, StackRevision } from '@skep/contracts';
import { authorOf, describeOrigin, rollbackNoteOf } from '@skep/objects';
import type { VNode } from 'preact';
import { Action } from '../components/action.tsx';
import { formatTime } from '../components/format.ts';
import { Empty, Loaded, Notice, useFirst } from '../components/layout.tsx';
import { Diff } from '../components/plan.tsx';
import { Badge, type Tone } from '../components/status.tsx';
import { hasRole } from '../session/cluster.ts';
import { type Loading, useCall } from '../session/hooks.ts';
import { useTick } from '../session/polling.ts';
import { call } from '../session/socket.ts';

const POLL_PERIOD_MS = 1_000;
const SERVICES_AT_ONCE = 10;
const TONES: Record<RevisionState, Tone> = {
  applying: 'busy',
  converging: 'busy',
  succeeded: 'good',
  failed: 'bad',
  superseded: 'idle',
};
const VERBS: Readonly<Record<string, string>> = { create: 'added', update: 'changed', remove: 'removed' };

export function useRevisions(stack: string): Loading<ListRevisionsResponse> {
  return useCall('listRevisions', { stack, stale: true }, useTick(POLL_PERIOD_MS));
}

/** A stack's revisions, each with what it changed. */
export function Revisions({ stack }: { readonly stack: string }): VNode {
  return (
    <Loaded from={useRevisions(stack)}>
      {({ revisions }) =>
        revisions.length === 0 ? (
          <Empty title="No revisions yet">
            They start with a deploy from this dashboard or with <code>swarmctl stack deploy</code>.
          </Empty>
        ) : (
          <ul class="card entries">
            {revisions.map((revision, index) => (
              <Revision
                key={`${revision.id} ${revision.meta.createdAtMs}`}
                revision={revision}
                isNewest={index === 0}
                note={rollbackNoteOf(revision, revisions)}
              />
            ))}
          </ul>
        )
      }
    </Loaded>
  );
}

interface FactsProps {
  readonly revision: StackRevision;
  /** What became of the revision's rollback. */
  readonly note?: string | undefined;
}

function Revision({ revision, note, isNewest }: FactsProps & { readonly isNewest: boolean }): VNode {
  const { stack, number, state, error, backupId, restoredData } = revision;
  const hasSucceeded = state === 'succeeded';
  const changes = useCall('getRevisionChanges', { stack, number, asRollback: false }, state);
  const rollBack = async (): Promise<void> => {
    const { busyWith } = await call('rollBackStack', { stack, toNumber: number });
    if (busyWith === undefined) return;
    throw new Error(`${busyWith.user || 'The leader'} is changing this stack. Try again when that has ended.`);
  };
  return (
    <li aria-label={`Revision ${number}`}>
      <div class="title">
        <strong>Revision {number}</strong>
        <RevisionFacts revision={revision} note={note} />
        {!isNewest && hasRole('operator') && (
          <Action
            label={hasSucceeded ? `Roll back to revision ${number}` : `Deploy revision ${number} again`}
            title={
              hasSucceeded
                ? `Roll ${stack} back to revision ${number}?`
                : `Deploy revision ${number} of ${stack} again?`
            }
            run={rollBack}
          >
            {!hasSucceeded && (
              <Notice tone="warn">
                Revision {number} {state === 'failed' ? 'failed' : 'did not finish'}. This returns the stack to it.
              </Notice>
            )}
            <Origin revision={revision} />
            <RollbackPreview stack={stack} number={number} />
            <p>Data in volumes is not rolled back, and migrations are neither undone nor run again.</p>
          </Action>
        )}
      </div>
      <Origin revision={revision} />
      {backupId !== undefined && (
        <p>
          Backup <code>{backupId}</code> was taken before it.
        </p>
      )}
      {restoredData?.backupId === '' && <p>It brought back the data that a restore had replaced.</p>}
      {restoredData?.backupId && (
        <p>
          It restored the data of backup <code>{restoredData.backupId}</code>.
        </p>
      )}
      {error !== '' && <Notice tone="bad">{error}</Notice>}
      {state !== 'applying' && (
        <Loaded from={changes}>
          {(found) => <Changes {...found} unknown="This revision or the one before it is not recorded." />}
        </Loaded>
      )}
    </li>
  );
}

export function RevisionBadge({ revision: { state } }: { readonly revision: StackRevision }): VNode {
  return <Badge tone={TONES[state]}>{state}</Badge>;
}

/** How a revision ended, when it was made, and by whom. */
export function RevisionFacts({ revision, note }: FactsProps): VNode {
  return (
    <>
      <RevisionBadge revision={revision} />
      {note !== undefined && <Badge tone="idle">{note}</Badge>}
      <span class="muted">
        {formatTime(revision.meta.createdAtMs)}, {describeCause(revision)}
      </span>
    </>
  );
}

/** A revision's commit and message. */
export function Origin({ revision }: { readonly revision: StackRevision }): VNode | null {
  const text = describeOrigin(revision.origin);
  return text === '' ? null : <p title={revision.origin?.commit?.id}>{text}</p>;
}

function RollbackPreview({ stack, number }: { readonly stack: string; readonly number: number }): VNode {
  return (
    <Loaded from={useCall('getRevisionChanges', { stack, number, asRollback: true }, useTick(POLL_PERIOD_MS))}>
      {(found) => <Changes {...found} unknown="This revision was too large to be recorded." />}
    </Loaded>
  );
}

function Changes({ services, known, unknown }: GetRevisionChangesResponse & { readonly unknown: string }): VNode {
  const { shown, more } = useFirst(services, SERVICES_AT_ONCE, 'on-click');
  if (services.length === 0) return <p class="muted">{known ? 'No service differs.' : unknown}</p>;
  return (
    <>
      {shown.map(({ name, deed, fields }) => (
        <div key={name}>
          {name} <span class="muted">{VERBS[deed]}</span>
          <Diff fields={fields} />
          {deed === 'update' && fields.length === 0 && <p class="muted">Only values that you cannot see differ.</p>}
        </div>
      ))}
      {more}
    </>
  );
}

function describeCause(revision: StackRevision): string {
  const { cause, restoredNumber } = revision;
  const user = authorOf(revision);
  if (cause === 'found')
    return restoredNumber ? `revision ${restoredNumber} converged later` : 'changed outside a deploy';
  if (cause === 'deploy') return `deployed by ${user}`;
  return user === ''
    ? `automatic rollback to revision ${restoredNumber}`
    : `rollback to revision ${restoredNumber} by ${user}`;
}
