import type { StackFileRequest, StackOutcome } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { useLocation } from 'wouter-preact';
import { useParameter } from '../components/filter.tsx';
import { Empty, Notice, Page, Section, Spinner } from '../components/layout.tsx';
import { Plan } from '../components/plan.tsx';
import { hasRole } from '../session/cluster.ts';
import { call } from '../session/socket.ts';

/** In Base64, a request must fit into one frame. */
const REQUEST_LENGTH_MAX = 3_000_000;
const EXAMPLE = 'services:\n  web:\n    image: nginx:1.27\n    ports: ["8080:80"]\n    deploy:\n      replicas: 3';

export function Deploy(): VNode {
  return (
    <Page title="Deploy a stack" parent={['/stacks', 'Stacks']}>
      {hasRole('operator') ? <Editor /> : <Empty title="Deploying needs the operator role">Ask an admin.</Empty>}
    </Page>
  );
}

function Editor(): VNode {
  const [, navigate] = useLocation();
  const [stack] = useParameter('stack');
  const [request, setRequest] = useState<StackFileRequest>({
    ...{ stack, attachments: [], prune: false, pinImages: true },
    text: sessionStorage.getItem(`stack-file:${stack}`) ?? '',
  });
  // An outcome belongs to one request, so only what was planned can be deployed.
  const [answer, setAnswer] = useState<{ readonly request: StackFileRequest; readonly outcome?: StackOutcome }>();
  const outcome = answer?.request === request ? answer.outcome : undefined;
  const isBusy = answer !== undefined && answer.outcome === undefined;
  const change = (fields: Partial<StackFileRequest>): void => setRequest((before) => ({ ...before, ...fields }));
  const send = async (method: 'planStack' | 'deployStack'): Promise<void> => {
    if (isBusy) return;
    setAnswer({ request });
    const result = await submit(method, request);
    setAnswer({ request, outcome: result });
    if (method === 'deployStack' && result.problems.length === 0) navigate(`/stacks/${request.stack}`);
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
    <div class="split">
      <form class="fields" onSubmit={plan}>
        <label>
          Stack name
          <input
            required
            value={request.stack}
            autocapitalize="off"
            onInput={(event) => change({ stack: event.currentTarget.value })}
          />
        </label>
        <label>
          Compose file
          <textarea
            required
            rows={18}
            wrap="off"
            spellcheck={false}
            autocapitalize="off"
            placeholder={EXAMPLE}
            value={request.text}
            onInput={(event) => change({ text: event.currentTarget.value })}
          />
        </label>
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
        <div>
          <button type="submit" aria-disabled={isBusy}>
            Show plan
          </button>
        </div>
      </form>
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
        {outcome?.warnings.map((text) => (
          <Notice key={text} tone="warn">
            {text}
          </Notice>
        ))}
        {outcome?.plan && <Plan plan={outcome.plan} nothing="The stack already matches this file" />}
      </Section>
    </div>
  );
}

async function submit(method: 'planStack' | 'deployStack', request: StackFileRequest): Promise<StackOutcome> {
  try {
    if (JSON.stringify(request).length > REQUEST_LENGTH_MAX) {
      throw new Error('The files have more than 2 MB together. Use "swarmctl stack deploy".');
    }
    // For this tab only, since a file can hold passwords.
    sessionStorage.setItem(`stack-file:${request.stack}`, request.text);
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
