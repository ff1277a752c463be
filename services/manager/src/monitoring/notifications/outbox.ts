import { backOffMs } from '@skep/base';
import type { Notification, Receiver } from '@skep/contracts';
import type { Report } from './compute-report.ts';
import { type NewsItem, newsFor } from './news.ts';

const OUTBOX_MAX = 20;
const LISTED_MAX = 20;
const TEXT_LENGTH_MAX = 400;
/** With the pauses between attempts, a message is tried for about four hours. */
const ATTEMPTS_MAX = 30;
const RETRY_FIRST_MS = 5_000;
const RETRY_MAX_MS = 10 * 60_000;
/** This many failures in a row are a problem. Counting ends there, so that a dead heartbeat causes no more writes. */
const FAILURES_COUNTED_MAX = 3;

export interface Outcome {
  /** Empty after a success. Never contains the URL. */
  readonly error: string;
  /** What an admin can do about the error. */
  readonly remedy?: string;
  /** The receiver refused this very message, so that another attempt would only hold up the next ones. */
  readonly isFinal?: boolean;
}

export function toNotification(
  { began, resolved }: Pick<Report, 'began' | 'resolved'>,
  id: string,
  nowMs: number,
): Notification {
  return {
    id,
    createdAtMs: nowMs,
    problems: began
      .slice(0, LISTED_MAX)
      .map(({ quoted: _, ...one }) => ({ ...one, title: cut(one.title), reason: cut(one.reason) })),
    problemCount: began.length,
    resolved: resolved.slice(0, LISTED_MAX),
    resolvedCount: resolved.length,
    failureCount: 0,
  };
}

/** Marks problems as reported and queues their message in one change, so that no leader does only one of the two. */
export function withReport(receiver: Receiver, report: Report, id: string, nowMs: number): Receiver {
  const { reported, ended, began, resolved } = report;
  if (began.length + resolved.length === 0) return { ...receiver, reported, ended };
  return withMessage({ ...receiver, reported, ended }, toNotification(report, id, nowMs));
}

/** As `withReport`, for news. */
export function withNews(receiver: Receiver, news: readonly NewsItem[], id: string, nowMs: number): Receiver {
  const { lines, ids } = newsFor(receiver, news);
  const { told: _, ...untold } = receiver;
  const told = ids.length === 0 ? untold : { ...untold, told: { items: ids } };
  if (lines.length === 0) return told;
  const more = lines.length > LISTED_MAX ? [`and ${lines.length - LISTED_MAX} more`] : [];
  const items = [...lines.slice(0, LISTED_MAX).map(cut), ...more];
  return withMessage(told, { ...toNotification({ began: [], resolved: [] }, id, nowMs), news: { items } });
}

function withMessage(receiver: Receiver, message: Notification): Receiver {
  const all = [...receiver.outbox, message];
  const outbox = all.slice(-OUTBOX_MAX);
  return { ...receiver, outbox, droppedCount: receiver.droppedCount + all.length - outbox.length };
}

function cut(text: string): string {
  return text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX - 1).toWellFormed()}…` : text;
}

/** Records an attempt to deliver the message with this ID. Heartbeats and tests are not in the outbox. */
export function withOutcome(receiver: Receiver, id: string, { error, isFinal }: Outcome, nowMs: number): Receiver {
  const last = receiver.lastAttempt;
  const atMs = receiver.format === 'heartbeat' && last?.error === error ? last.atMs : nowMs;
  const inRow = Math.min((last?.failureCount ?? 0) + 1, FAILURES_COUNTED_MAX);
  const attempted = { ...receiver, lastAttempt: { atMs, error, ...(error !== '' && { failureCount: inRow }) } };
  const [first, ...rest] = receiver.outbox;
  if (first?.id !== id) return attempted;
  if (error === '') return { ...attempted, outbox: rest };
  const failureCount = first.failureCount + 1;
  if (isFinal !== true && failureCount < ATTEMPTS_MAX) {
    return { ...attempted, outbox: [{ ...first, failureCount }, ...rest] };
  }
  const lastAttempt = { atMs, error, failureCount: FAILURES_COUNTED_MAX };
  return { ...receiver, lastAttempt, outbox: rest, droppedCount: receiver.droppedCount + 1 };
}

/** Whether several attempts in a row have failed, or the last one lost a message. */
export function keepsFailing({ lastAttempt }: Receiver): boolean {
  return (lastAttempt?.failureCount ?? 0) >= FAILURES_COUNTED_MAX;
}

/** The pause before the next attempt to deliver a message. */
export function retryPauseMs({ failureCount }: Notification): number {
  return backOffMs(failureCount, RETRY_FIRST_MS, RETRY_MAX_MS);
}
