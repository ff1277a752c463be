import type { TextLine } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { useSearch } from 'wouter-preact';
import { useStream } from '../session/hooks.ts';
import { openCall, type ResponseOf } from '../session/socket.ts';
import { useFilter, useParameter } from './filter.tsx';
import { formatTime } from './format.ts';
import { Loaded, Notice } from './layout.tsx';
import { LogLine, LogLines, sourceOf } from './log-lines.tsx';

/** The choices of how many past lines of each task the view starts with. */
const TAILS = [500, 5_000, 50_000] as const;
/** Limits on the log that the view keeps, for all tasks together. */
const KEPT_LINES_MAX = 50_000;
const KEPT_LENGTH_MAX = 30_000_000;
const LAST_LINES = 10;
const DOWNLOAD_LENGTH_MAX = 100_000_000;

type Log = ResponseOf<'logs'>;

const NO_LOG: Log = { lines: [], warning: '' };

interface LogsProps {
  readonly name: string;
  readonly selection: { readonly services: readonly string[]; readonly tasks: readonly string[] };
}

export function Logs({ name, selection }: LogsProps): VNode {
  const { field, matches } = useFilter('Filter lines');
  const [paused, setPaused] = useState<readonly TextLine[] | undefined>(undefined);
  const search = useSearch();
  const [problem, setProblem] = useState('');
  const [chosenTail, chooseTail] = useParameter('tail', String(TAILS[0]));
  const tail = TAILS.find((count) => String(count) === chosenTail) ?? TAILS[0];
  const { value, error } = useStream('logs', { ...selection, follow: true, tail }, NO_LOG, withResponses);
  const all = paused ?? value?.lines ?? [];
  const sources = new Map<string, string>();
  const isSelected = (line: TextLine): boolean => {
    if (!sources.has(line.taskId)) sources.set(line.taskId, sourceOf(line));
    return matches(line.text, sources.get(line.taskId) ?? '');
  };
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
        <select
          aria-label="Past lines of each task"
          value={tail}
          onChange={(event) => {
            setPaused(undefined);
            chooseTail(event.currentTarget.value);
          }}
        >
          {TAILS.map((count) => (
            <option key={count} value={count}>
              Last {count.toLocaleString()} lines
            </option>
          ))}
        </select>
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
      <LogLines
        key={search}
        lines={all.filter(isSelected)}
        empty={all.length === 0 ? 'No output yet.' : 'No line matches the filter.'}
        isFollowing={paused === undefined}
        onScrollBack={() => setPaused(all)}
      />
    </>
  );
}

/** The end of a task's output. */
export function LastLines({ taskId }: { readonly taskId: string }): VNode {
  const request = { services: [], tasks: [taskId], follow: false, tail: LAST_LINES };
  return (
    <Loaded from={useStream('logs', request, NO_LOG, withResponses)}>
      {({ lines, warning }) => (
        <div class="logs last-lines" role="log" aria-label="Last lines" tabIndex={0}>
          <section>
            {lines.map((line) => (
              <LogLine key={line} line={line} />
            ))}
          </section>
          {lines.length === 0 && <p>{warning || 'The task printed nothing.'}</p>}
        </div>
      )}
    </Loaded>
  );
}

/** Keeps the newest lines, in the order of their times. */
function withResponses(before: Log, responses: readonly Log[]): Log {
  const added = responses.flatMap(({ lines }) => lines);
  const lines = before.lines
    .concat(added)
    .sort((a, b) => a.timestampMs - b.timestampMs)
    .slice(-KEPT_LINES_MAX);
  let length = 0;
  const lastDropped = lines.findLastIndex(({ text }) => (length += text.length) > KEPT_LENGTH_MAX);
  // A warning stays on the screen after its cause has ended, so it gets the time at which it arrived.
  const latest = responses.findLast((response) => response.warning !== '');
  const warning = latest === undefined ? before.warning : `At ${formatTime(Date.now())}: ${latest.warning}`;
  return { lines: lines.slice(lastDropped + 1), warning };
}

/** Saves the whole log, not only the lines on the screen. */
async function download(
  name: string,
  selection: LogsProps['selection'],
  isSelected: (line: TextLine) => boolean,
): Promise<void> {
  const lines: { readonly timestampMs: number; readonly text: string }[] = [];
  let length = 0;
  await new Promise<void>((resolve, reject) => {
    const stream = openCall('logs', { ...selection, follow: false }, (response) => {
      for (const line of response.lines.filter(isSelected)) {
        const { timestampMs } = line;
        const text = `${new Date(timestampMs).toISOString()} ${sourceOf(line)} ${line.text.replace(/\n$/, '')}\n`;
        lines.push({ timestampMs, text });
        length += line.text.length;
      }
      if (length <= DOWNLOAD_LENGTH_MAX) return;
      stream.cancel();
      reject(new Error('The log has more than 100 MB. Filter it, or use "swarmctl service logs".'));
    });
    stream.ended.then(resolve, reject);
  });
  const texts = lines.sort((a, b) => a.timestampMs - b.timestampMs).map(({ text }) => text);
  const href = URL.createObjectURL(new Blob([texts.join('')], { type: 'text/plain' }));
  Object.assign(document.createElement('a'), { href, download: `${name}.log` }).click();
  URL.revokeObjectURL(href);
}
