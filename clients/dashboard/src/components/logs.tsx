import type { TextLine } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { cluster } from '../session/cluster.ts';
import { useStream } from '../session/hooks.ts';
import { openCall } from '../session/socket.ts';
import { useFilter } from './filter.tsx';
import { formatTime } from './format.ts';
import { Notice } from './layout.tsx';

/** Of each task when the view opens, and of all together while it follows. */
const TAIL_LINES = 500;
const KEPT_LINES_MAX = 5_000;
const SHOWN_LINES_MAX = 1_000;
const DOWNLOAD_LENGTH_MAX = 100_000_000;
const COLOUR_CODES = /\u001b\[[\d;]*[a-zA-Z]/g;

interface LogsProps {
  readonly name: string;
  readonly selection: { readonly services: readonly string[]; readonly tasks: readonly string[] };
}

export function Logs({ name, selection }: LogsProps): VNode {
  const { field, matches } = useFilter('Filter lines');
  const [paused, setPaused] = useState<readonly TextLine[] | undefined>(undefined);
  const [problem, setProblem] = useState('');
  const { value, error } = useStream(
    'logs',
    { ...selection, follow: true, tail: TAIL_LINES },
    { lines: [] as readonly TextLine[], warning: '' },
    (before, { lines, warning }) => ({
      lines: [...before.lines, ...lines].sort((a, b) => a.timestampMs - b.timestampMs).slice(-KEPT_LINES_MAX),
      warning: warning || before.warning,
    }),
  );
  const all = paused ?? value?.lines ?? [];
  const isSelected = (line: TextLine): boolean => matches(line.text, sourceOf(line));
  const lines = all.filter(isSelected).slice(-SHOWN_LINES_MAX);
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (paused === undefined) box.current?.scrollTo({ top: box.current.scrollHeight });
  });
  const save = (): void => {
    download(name, selection, isSelected).then(
      () => setProblem(''),
      ({ message }: Error) => setProblem(message),
    );
  };
  return (
    <>
      <div class="toolbar">
        {field}
        <label class="check">
          <input
            type="checkbox"
            checked={paused === undefined}
            onChange={() => setPaused(paused === undefined ? all : undefined)}
          />
          Follow
        </label>
        <button type="button" onClick={save}>
          Download
        </button>
      </div>
      {(error ?? problem) && <Notice tone="bad">{error ?? problem}</Notice>}
      {value?.warning && <Notice tone="warn">{value.warning}</Notice>}
      <div class="logs" ref={box} role="log" aria-label="Log" aria-live="off" tabIndex={0}>
        {lines.map((line) => (
          <div key={line} class={line.stream}>
            <time>{formatTime(line.timestampMs)}</time>
            <b>{sourceOf(line)}</b>
            <span>{line.text.replace(COLOUR_CODES, '').trimEnd()}</span>
          </div>
        ))}
        {lines.length === 0 && <p>{all.length === 0 ? 'No output yet.' : 'No line matches the filter.'}</p>}
      </div>
    </>
  );
}

function sourceOf({ taskId, taskName }: TextLine): string {
  const task = cluster().tasks.get(taskId);
  return taskName ?? (task === undefined ? taskId.slice(0, 12) : cluster().nameOfTask(task));
}

/** Saves the whole log, not only the lines on the screen. */
async function download(
  name: string,
  selection: LogsProps['selection'],
  isSelected: (line: TextLine) => boolean,
): Promise<void> {
  const lines: TextLine[] = [];
  let length = 0;
  await new Promise<void>((resolve, reject) => {
    const stream = openCall('logs', { ...selection, follow: false }, (response) => {
      for (const line of response.lines.filter(isSelected)) {
        lines.push(line);
        length += line.text.length;
      }
      if (length <= DOWNLOAD_LENGTH_MAX) return;
      stream.cancel();
      reject(new Error('The log has more than 100 MB. Filter it, or use "swarmctl service logs".'));
    });
    stream.ended.then(resolve, reject);
  });
  const texts = lines
    .sort((a, b) => a.timestampMs - b.timestampMs)
    .map((line) => `${new Date(line.timestampMs).toISOString()} ${sourceOf(line)} ${line.text.replace(/\n$/, '')}\n`);
  const href = URL.createObjectURL(new Blob(texts, { type: 'text/plain' }));
  Object.assign(document.createElement('a'), { href, download: `${name}.log` }).click();
  URL.revokeObjectURL(href);
}
