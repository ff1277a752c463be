import { backOffMs, LineSplitter } from '@skep/base';
import type { EngineEvent, EngineReach, NetworkChange, SignalHistory } from '@skep/ports';
import { isVolumeName } from './engine-description.ts';
import type { EventJson } from './engine-json.ts';

/** Wait before the second attempt to reconnect; doubles up to the maximum. Asking a local socket costs little. */
const RECONNECT_DELAY_MS = 100;
const RECONNECT_DELAY_MAX_MS = 1_000;
/** How many events are remembered to recognise duplicates. An engine replays at most 256. */
const REMEMBERED_EVENTS_MAX = 1_024;
/** Labels are part of each event; a line beyond this is not an event. */
const LINE_BYTES_MAX = 4 * 1024 * 1024;

const ACTIONS: readonly EngineEvent['action'][] = [
  'create',
  'start',
  'kill',
  'die',
  'oom',
  'destroy',
  'rename',
  'pause',
  'unpause',
];

/** Opens one connection that delivers events from `since` (seconds.nanoseconds) on. Rejects when it can't. */
type OpenEvents = (since: string) => Promise<AsyncIterable<Uint8Array>>;

export interface EventStreamOptions {
  readonly open: OpenEvents;
  /** Where to begin, in nanoseconds since the epoch by the engine's clock. */
  readonly sinceNano: bigint;
  readonly keepsContainers?: () => boolean;
  readonly sleep: (durationMs: number, signal: AbortSignal) => Promise<void>;
  readonly signal: AbortSignal;
}

/**
 * Events without a gap over reconnections: each new connection starts at the newest event seen, and those already seen
 * are dropped by time, action and container. An engine that restarted has forgotten its events, so every connection
 * but one at the first attempt also yields `resynchronise`: the reader must look at the containers themselves. The end
 * of a connection is told as `interrupted`.
 */
export async function* followEvents(options: EventStreamOptions): AsyncGenerator<EngineEvent | EngineReach> {
  const { signal } = options;
  const seen = new SeenEvents();
  let sinceNano = options.sinceNano;
  let isHeard = false;
  let failureCount = 0;
  while (!signal.aborted) {
    try {
      const chunks = await options.open(toSeconds(sinceNano));
      const wasAway = failureCount > 0;
      isHeard = true;
      failureCount = 0;
      if (wasAway) yield { action: 'resynchronise' };
      for await (const line of readLines(chunks)) {
        const message = parseEvent(line);
        if (message === undefined || !seen.add(message.key)) continue;
        if (message.timeNano > sinceNano) sinceNano = message.timeNano;
        if (message.event !== undefined) yield message.event;
      }
    } catch {
      // Reconnect, whatever broke the connection. Other calls to the engine report why it is unavailable.
    }
    if (isHeard && !signal.aborted)
      yield { action: 'interrupted', keepsContainers: options.keepsContainers?.() === true };
    isHeard = false;
    failureCount += 1;
    await options.sleep(backOffMs(failureCount, RECONNECT_DELAY_MS, RECONNECT_DELAY_MAX_MS), signal);
  }
}

/** One change for each event of a stream of network events. */
export async function* readNetworkChanges(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<NetworkChange> {
  for await (const line of readLines(chunks)) {
    // A line that cannot be read may have reported any change.
    const { Type: type, Action: action, Actor: actor } = parseLine(line);
    if (type === 'container' && action !== 'rename') continue;
    const name = actor?.Attributes?.['name'];
    yield { removed: action === 'destroy' && typeof name === 'string' ? [name] : [] };
  }
}

/** One item for each event of a stream of volume events that is about a named volume. */
export async function* readVolumeChanges(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<void> {
  for await (const line of readLines(chunks)) if (isVolumeName(parseLine(line).Actor?.ID)) yield;
}

/** Reads a stream of one container's events to its end. */
export async function readSignalHistory(chunks: AsyncIterable<Uint8Array>): Promise<SignalHistory> {
  const events: EventJson[] = [];
  for await (const line of readLines(chunks)) events.push(parseLine(line));
  return {
    signals: events.flatMap(({ Action, Actor }) => (Action === 'kill' ? (Actor?.Attributes?.['signal'] ?? []) : [])),
    wasStopped: events.some(({ Action }) => Action === 'stop'),
  };
}

/** The keys of the newest events, bounded. */
class SeenEvents {
  private readonly keys = new Set<string>();

  /** False when the key is there already. */
  add(key: string): boolean {
    if (this.keys.has(key)) return false;
    this.keys.add(key);
    if (this.keys.size > REMEMBERED_EVENTS_MAX) {
      // A set iterates in order of insertion: the first is the oldest.
      for (const oldest of this.keys) {
        this.keys.delete(oldest);
        break;
      }
    }
    return true;
  }
}

interface ParsedEvent {
  readonly key: string;
  readonly timeNano: bigint;
  /** Absent for an action that nobody asked about. */
  readonly event: EngineEvent | undefined;
}

/** Reads one line; undefined when it is not an event. `timeNano` is taken from the text: it exceeds 2^53. */
export function parseEvent(line: string): ParsedEvent | undefined {
  const json = parseLine(line);
  // The last match: a label could contain the same text, but Docker writes labels (the actor) before the times.
  const timeText = [...line.matchAll(/"timeNano":(\d+)/g)].at(-1)?.[1];
  const containerId = json.Actor?.ID;
  if (timeText === undefined || typeof containerId !== 'string' || typeof json.Action !== 'string') return undefined;
  const timeNano = BigInt(timeText);
  const name = json.Action.split(':', 1)[0] ?? '';
  const action = name === 'health_status' ? 'health' : ACTIONS.find((known) => known === name);
  const labels = json.Actor?.Attributes ?? {};
  return {
    key: `${timeText} ${json.Action} ${containerId}`,
    timeNano,
    event: action === undefined ? undefined : { action, containerId, labels, timeNano, ...exitCodeOf(action, labels) },
  };
}

/** Has no fields if the line is no JSON object. */
function parseLine(line: string): EventJson {
  try {
    return (JSON.parse(line) as EventJson | null) ?? {};
  } catch {
    return {};
  }
}

/** Docker reports the exit code of a "die" event among its labels. */
function exitCodeOf(
  action: EngineEvent['action'],
  { exitCode }: Readonly<Record<string, string>>,
): Pick<EngineEvent, 'exitCode'> {
  return action === 'die' && /^\d+$/.test(exitCode ?? '') ? { exitCode: Number(exitCode) } : {};
}

async function* readLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const splitter = new LineSplitter();
  for await (const chunk of chunks) {
    const lines = splitter.push(chunk);
    if (splitter.rest.length > LINE_BYTES_MAX) throw new Error('the engine sent an event that is too long');
    for (const line of lines) {
      if (line.trim() !== '') yield line;
    }
  }
}

function toSeconds(nano: bigint): string {
  const whole = nano / 1_000_000_000n;
  return `${whole}.${(nano % 1_000_000_000n).toString().padStart(9, '0')}`;
}
