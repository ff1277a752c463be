import { FORCED_UPDATE } from '@skep/compose/changes';
import { lineNotesOf, type StackFileRequest, type StackOutcome } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { useLocation } from 'wouter-preact';
import { YamlEditor } from '../components/editor/yaml-editor.tsx';
import { useParameter } from '../components/filter.tsx';
import { Empty, Loaded, Notice, Page, Section, Spinner, Warnings } from '../components/layout.tsx';
import { Plan } from '../components/plan.tsx';
import { useReveal } from '../components/reveal.tsx';
import { cluster, hasRole } from '../session/cluster.ts';
import { readDraft, saveDraft } from '../session/drafts.ts';
import { useCall, useLoad } from '../session/hooks.ts';
import { loadRecordedFile, type RecordedFile } from '../session/recorded-file.ts';
import { call } from '../session/socket.ts';

/** The limit on a request's JSON, which has the attachments in Base64. It must fit into one WebSocket frame. */
const REQUEST_LENGTH_MAX = 3_000_000;
const EXAMPLE = 'services:\n  web:\n    image: nginx:1.27\n    ports: ["8080:80"]\n    deploy:\n      replicas: 3';

export function Deploy(): VNode {
  const [stack] = useParameter('stack');
  const editor = stack === '' ? <Editor stack="" /> : <RecordedEditor key={stack} stack={stack} />;
  return (
    <Page
      title={stack === '' ? 'Deploy a stack' : `Edit ${stack}`}
      parent={stack === '' ? ['/stacks', 'Stacks'] : [`/stacks/${encodeURIComponent(stack)}`, stack]}
    >
      {hasRole('operator') ? editor : <Empty title="Deploying needs the operator role">Ask an admin.</Empty>}
    </Page>
  );
}

function RecordedEditor({ stack }: { readonly stack: string }): VNode {
  // The first answer stays, so that a reconnection does not replace what the user has typed.
  const first = useRef<RecordedFile>();
  const loading = useLoad(async () => (first.current ??= await loadRecordedFile(stack)), stack);
  const { isRevealed, button } = useReveal();
  // A variable can have been filled in anywhere in the file, so all of it is hidden.
  const cover = <Empty title="The file shows the values of its variables. Reveal them to edit it.">{button}</Empty>;
  return (
    <Loaded from={loading}>
      {(recorded) => (isRevealed || recorded.text === '' ? <Editor stack={stack} recorded={recorded} /> : cover)}
    </Loaded>
  );
}

function Editor({ stack, recorded }: { readonly stack: string; readonly recorded?: RecordedFile }): VNode {
  const [, navigate] = useLocation();
  const { text: original = '', newestNumber = 0 } = recorded ?? {};
  const draft = readDraft(stack);
  const [request, setRequest] = useState<StackFileRequest>({
    ...{ attachments: [], prune: false, pinImages: true },
    ...{ stack: draft?.stack ?? stack, text: draft?.text ?? original },
  });
  // An outcome belongs to one request, so only what was planned can be deployed.
  const [answer, setAnswer] = useState<{ readonly request: StackFileRequest; readonly outcome?: StackOutcome }>();
  const outcome = answer?.request === request ? answer.outcome : undefined;
  const isBusy = answer !== undefined && answer.outcome === undefined;
  const notes = useMemo(() => (outcome === undefined ? [] : lineNotesOf(outcome)), [outcome]);
  const result = useRef<HTMLDivElement>(null);
  useEffect(() => {
    // The editor scrolls to a problem that has a line.
    if (outcome !== undefined && notes[0]?.tone !== 'bad') result.current?.scrollIntoView({ block: 'nearest' });
  }, [outcome]);
  const change = (fields: Partial<StackFileRequest>): void =>
    setRequest((before) => {
      const next = { ...before, ...fields };
      const baseNumber = draft?.baseNumber ?? newestNumber;
      saveDraft(stack, next.text === original ? undefined : { stack: next.stack, text: next.text, baseNumber });
      return next;
    });
  const send = async (method: 'planStack' | 'deployStack'): Promise<void> => {
    if (isBusy) return;
    setAnswer({ request });
    const found = await submit(method, { ...request, planDigest: outcome?.planDigest });
    setAnswer({ request, outcome: found });
    if (method !== 'deployStack' || found.problems.length > 0) return;
    saveDraft(stack, undefined);
    navigate(`/stacks/${request.stack}`);
  };
  const plan = (event: SubmitEvent): void => {
    event.preventDefault();
    void send('planStack');
  };
  const deploy = outcome?.plan && (
    <button type="button" class="primary" onClick={() => void send('deployStack')}>
      Deploy
    </button>
  );
  return (
    <>
      {draft !== undefined && draft.baseNumber !== newestNumber && (
        <Notice tone="warn">
          You began these changes before revision {newestNumber}. The plan shows what a deploy would undo.
        </Notice>
      )}
      {original !== '' && <Differences stack={stack} text={original} />}
      <form class="fields" onSubmit={plan}>
        {recorded === undefined ? (
          <label>
            Stack name
            <input
              required
              value={request.stack}
              autocapitalize="off"
              onInput={(event) => change({ stack: event.currentTarget.value })}
            />
          </label>
        ) : (
          <div class="muted">
            {recorded.notes.map((note) => (
              <p key={note}>{note}</p>
            ))}
          </div>
        )}
        <YamlEditor
          label="Compose file"
          example={EXAMPLE}
          text={request.text}
          notes={notes}
          onChange={(text) => change({ text })}
        />
        <label>
          Files that it refers to, such as .env and secrets
          <input
            type="file"
            multiple
            onChange={(event) => void readAll(event.currentTarget.files).then((attachments) => change({ attachments }))}
          />
        </label>
        <label class="check">
          <input
            type="checkbox"
            checked={request.pinImages}
            onChange={() => change({ pinImages: !request.pinImages })}
          />
          Pin images to their current digests
        </label>
        <label class="check">
          <input type="checkbox" checked={request.prune} onChange={() => change({ prune: !request.prune })} />
          Remove services that are not in the file
        </label>
        <div class="actions">
          <button type="submit" aria-disabled={isBusy}>
            Show plan
          </button>
          {original !== request.text && (
            <button type="button" onClick={() => change({ text: original })}>
              Discard my changes
            </button>
          )}
        </div>
      </form>
      <div ref={result}>
        <Section title="Plan" actions={deploy}>
          {isBusy && <Spinner>Asking the cluster…</Spinner>}
          {!isBusy && outcome === undefined && (
            <Empty title="No plan yet">A plan shows what would change, and changes nothing.</Empty>
          )}
          {outcome?.problems.map((text) => (
            <Notice key={text} tone="bad">
              {text}
            </Notice>
          ))}
          <Warnings texts={outcome?.warnings} />
          {outcome?.plan && <Plan plan={outcome.plan} nothing="The stack already matches this file" />}
        </Section>
      </div>
    </>
  );
}

/** Where the stack's services differ from its recorded file, as after scaling or a rollback of one of them. */
function Differences({ stack, text }: { readonly stack: string; readonly text: string }): VNode | null {
  const versions = [...cluster().services.values()].flatMap((one) =>
    one.stack === stack ? `${one.id} ${one.releasedAtMs} ${one.replicas}` : [],
  );
  const request = { stack, text, attachments: [], prune: true, pinImages: false };
  const services = useCall('planStack', request, versions.join()).value?.plan?.services ?? [];
  const differing = services.flatMap(({ name, deed, fields }) => {
    if (deed === 'create') return `${name} does not exist`;
    if (deed === 'remove') return `${name} is not in the file`;
    const keys = fields.map(({ path }) => path).filter((key) => key !== FORCED_UPDATE);
    return keys.length === 0 ? [] : `${name}: ${keys.join(', ')}`;
  });
  if (differing.length === 0) return null;
  return (
    <Notice tone="warn">
      <strong>The services differ from this file.</strong> To keep a change, make it here too. The plan has the values.
      <ul>
        {differing.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </Notice>
  );
}

async function submit(method: 'planStack' | 'deployStack', request: StackFileRequest): Promise<StackOutcome> {
  try {
    if (JSON.stringify(request).length > REQUEST_LENGTH_MAX) {
      throw new Error('The files have more than 2 MB together. Use "swarmctl stack deploy".');
    }
    return await call(method, request);
  } catch (error) {
    return { problems: [(error as Error).message], warnings: [] };
  }
}

function readAll(files: FileList | null): Promise<StackFileRequest['attachments']> {
  const read = (file: File): Promise<StackFileRequest['attachments'][number]> =>
    new Promise((resolve) => {
      const reader = new FileReader();
      reader.onload = () => resolve({ name: file.name, content: (reader.result as string).replace(/^[^,]*,?/, '') });
      reader.readAsDataURL(file);
    });
  return Promise.all([...(files ?? [])].map(read));
}
