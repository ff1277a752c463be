import type { TextLine } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { cluster } from '../session/cluster.ts';
import { formatTime } from './format.ts';

/** Only these lines are in the document. Empty space stands for the others, as if none of them wrapped. */
const DRAWN_LINES = 140;
const DRAWN_LINES_ABOVE = 20;
/** The drawn lines change each time this many have scrolled by. */
const STEP_LINES = 20;
const LINE_HEIGHT = 20;
const COLOUR_CODES = /\u001b\[[\d;]*[a-zA-Z]/g;
/** The stream says nothing about a line: many servers write all of their log to stderr. */
const ERROR_LEVEL = /\b(ERROR|FATAL|CRITICAL|PANIC)\b|\[(error|crit|emerg)\]|\blevel"?[=:] ?"?(error|fatal)\b/;

interface LogLinesProps {
  readonly lines: readonly TextLine[];
  /** Shown if there are no lines. */
  readonly empty: string;
  /** Keeps the last line in view. */
  readonly isFollowing: boolean;
  readonly onScrollBack: () => void;
}

/** A line, and the distance of its top from the top of the box. */
interface Anchor {
  readonly index: number;
  readonly offset: number;
}

/** A scrolling box of any number of lines. It starts at the last. */
export function LogLines({ lines, empty, isFollowing, onScrollBack }: LogLinesProps): VNode {
  const box = useRef<HTMLDivElement>(null);
  const [anchor, setAnchor] = useState<Anchor | undefined>(undefined);
  const startFor = (index: number): number =>
    Math.max(0, Math.min(index - (index % STEP_LINES) - DRAWN_LINES_ABOVE, lines.length - DRAWN_LINES));
  const start = startFor(isFollowing || anchor === undefined ? lines.length : anchor.index);
  const drawn = lines.slice(start, start + DRAWN_LINES);
  useLayoutEffect(() => {
    const element = box.current as HTMLDivElement;
    if (isFollowing) setAnchor(undefined);
    if (isFollowing || anchor === undefined) element.scrollTop = element.scrollHeight;
    else {
      // Lines that wrap are higher than the space that stood for them.
      const shift = (edgesOf(element)[anchor.index - start]?.top ?? anchor.offset) - anchor.offset;
      if (Math.abs(shift) >= 1) element.scrollTop += shift;
    }
  }, [anchor, isFollowing, isFollowing && lines.at(-1), isFollowing && lines.length]);
  useLayoutEffect(() => {
    if (!isFollowing) return undefined;
    const element = box.current as HTMLDivElement;
    // Lines wrap differently at another width.
    const observer = new ResizeObserver(() => (element.scrollTop = element.scrollHeight));
    observer.observe(element);
    return () => observer.disconnect();
  }, [isFollowing]);
  const onScroll = (): void => {
    const element = box.current;
    // The event can arrive after the view has been left.
    if (element === null) return;
    const isAtEnd = element.scrollHeight - element.scrollTop - element.clientHeight < LINE_HEIGHT;
    if (isAtEnd) return setAnchor(undefined);
    const top = topLine(element, start, lines.length);
    if (isFollowing) onScrollBack();
    if (anchor === undefined || startFor(top.index) !== start) setAnchor(top);
  };
  return (
    <div class="logs" ref={box} role="log" aria-label="Log" aria-live="off" tabIndex={0} onScroll={onScroll}>
      <p style={{ height: `${start * LINE_HEIGHT}px` }} />
      {drawn.map((line) => (
        <LogLine key={line} line={line} />
      ))}
      <p style={{ height: `${(lines.length - start - drawn.length) * LINE_HEIGHT}px` }} />
      {lines.length === 0 && <p>{empty}</p>}
    </div>
  );
}

export function LogLine({ line }: { readonly line: TextLine }): VNode {
  const text = line.text.replace(COLOUR_CODES, '').trimEnd();
  return (
    <div class={ERROR_LEVEL.test(text) ? 'error' : undefined}>
      <time>{formatTime(line.timestampMs)}</time>
      <b>{sourceOf(line)}</b>
      <span>{text}</span>
    </div>
  );
}

export function sourceOf({ taskId, taskName }: TextLine): string {
  const task = cluster().tasks.get(taskId);
  return taskName ?? (task === undefined ? taskId.slice(0, 12) : cluster().nameOfTask(task));
}

/** Of the drawn lines, from the top of the box. */
function edgesOf(box: HTMLElement): readonly { readonly top: number; readonly bottom: number }[] {
  const origin = box.getBoundingClientRect().top;
  return Array.from(box.querySelectorAll('div'), (row) => {
    const { top, bottom } = row.getBoundingClientRect();
    return { top: top - origin, bottom: bottom - origin };
  });
}

/** The line at the top of the box, which may be one that is not drawn. */
function topLine(box: HTMLElement, start: number, count: number): Anchor {
  const edges = edgesOf(box);
  const at = edges.findIndex(({ bottom }) => bottom > 0);
  const top = edges[at]?.top ?? edges.at(-1)?.bottom ?? 0;
  if (at !== -1 && top < box.clientHeight) return { index: start + at, offset: top };
  const estimate = start + (at === -1 ? edges.length : 0) - Math.round(top / LINE_HEIGHT);
  const index = Math.max(0, Math.min(estimate, count - 1));
  return { index, offset: index === 0 ? LINE_HEIGHT : 0 };
}
