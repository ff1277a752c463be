import { once } from 'node:events';
import { deepEqual } from '@skep/objects';
import type { Timeline } from '@skep/orchestration';
import type { Clock, Runnable } from '@skep/ports';
import { type ChangeEvent, type CommitEvent, mapView, type StoreView } from '@skep/store';
import type { ReplicatedStore } from '../replicated-store.ts';

/**
 * The least difference between wall and monotonic time that counts as a step. A smaller one changes no verdict, since
 * answers are counted by the second.
 */
const STEP_MS_MIN = 500;
const DATED_KINDS = new Set(['task', 'service', 'node', 'pin', 'revision']);
/** The fields of stored objects that say when something happened. Deadlines are not among them. */
const TIME_FIELDS = new Set([
  'createdAtMs',
  'updatedAtMs',
  'timestampMs',
  'appliedAtMs',
  'runningSinceMs',
  'changedAtMs',
  'sinceAtMs',
  'usableSinceAtMs',
  'drainStartedAtMs',
  'startedAtMs',
  'prepulledAtMs',
  'resumedAtMs',
  'completedAtMs',
  'stoppedAtMs',
  'endedAtMs',
]);

type TermClock = Pick<Clock, 'wallTimeMs' | 'monotonicMs'>;

/**
 * A time scale without steps, for one leader's term: it starts at the wall time, and follows the monotonic clock.
 * Until the wall clock steps, stored times are on this scale already. From then on, the timeline notes when each new
 * timestamp is committed, so that events from before and after the step keep their order and distance.
 */
export class TermTimeline implements Timeline, Runnable {
  readonly name = 'term-timeline';
  private readonly store: Pick<ReplicatedStore, 'subscribe'>;
  private readonly clock: TermClock;
  private readonly offsetMs: number;
  private steppedAtMs: number | undefined;
  /** For each version of an object that was written since the first step, its times by `keyOf`. */
  private readonly times = new WeakMap<object, ReadonlyMap<string, number>>();
  /** Callers compare objects by identity, so each is converted only once. */
  private readonly converted = new WeakMap<object, unknown>();

  /** `clock` must be the one that dates the commits. */
  constructor({ store, clock }: { readonly store: TermTimeline['store']; readonly clock: TermClock }) {
    this.store = store;
    this.clock = clock;
    this.offsetMs = clock.wallTimeMs() - clock.monotonicMs();
  }

  nowMs(): number {
    return Math.round(this.clock.monotonicMs() + this.offsetMs);
  }

  async run(signal: AbortSignal): Promise<void> {
    const unsubscribe = this.store.subscribe((commit) => this.follow(commit));
    if (!signal.aborted) await once(signal, 'abort');
    unsubscribe();
  }

  /** Must get every commit of the term. */
  follow({ events }: CommitEvent): void {
    const nowMs = this.nowMs();
    if (Math.abs(this.clock.wallTimeMs() - nowMs) > STEP_MS_MIN) this.steppedAtMs ??= nowMs;
    if (this.steppedAtMs === undefined) return;
    for (const event of events.filter(({ kind }) => DATED_KINDS.has(kind))) {
      if (event.action !== 'removed') this.times.set(event.object, this.timesAfter(event, nowMs));
    }
  }

  convert<T extends { readonly id: string }>(object: T): T {
    if (this.steppedAtMs === undefined) return object;
    if (!this.converted.has(object)) {
      this.converted.set(
        object,
        mapTimestamps(object, (timestamp) => this.timeOf(object, timestamp)),
      );
    }
    return this.converted.get(object) as T;
  }

  convertView(view: StoreView): StoreView {
    return this.steppedAtMs === undefined ? view : mapView(view, (object) => this.convert(object));
  }

  /** A timestamp that was not noted is from before the first step, even if an earlier leader's clock was ahead. */
  private timeOf(object: object, timestamp: Timestamp): number {
    return this.times.get(object)?.get(keyOf(timestamp)) ?? Math.min(timestamp.atMs, this.steppedAtMs ?? Infinity);
  }

  private timesAfter(event: ChangeEvent, nowMs: number): ReadonlyMap<string, number> {
    const { object } = event;
    const previous = event.action === 'updated' ? event.previous : {};
    const [before, after] = [timestampsOf(previous), timestampsOf(object)];
    const known = new Map(before.map((timestamp) => [keyOf(timestamp), timestamp]));
    // A write that only moves timestamps back repairs them. It records no new event.
    const isRepair =
      after.some(({ atMs }, index) => atMs < (before[index]?.atMs ?? 0)) &&
      deepEqual(withoutTimes(previous), withoutTimes(object));
    return new Map(
      after.map((timestamp, index) => {
        const earlier = known.get(keyOf(timestamp)) ?? (isRepair ? before[index] : undefined);
        return [keyOf(timestamp), earlier === undefined ? nowMs : this.timeOf(previous, earlier)];
      }),
    );
  }
}

interface Timestamp {
  readonly field: string;
  readonly atMs: number;
}

/** A timestamp's key. It has no path, because timestamps can move, as an update's status does into the history. */
function keyOf({ field, atMs }: Timestamp): string {
  return `${field} ${atMs}`;
}

/** Copies a stored value with each timestamp replaced, in the order of their names. Specs have none, and are shared. */
function mapTimestamps(value: unknown, replace: (timestamp: Timestamp) => number, field = ''): unknown {
  if (typeof value === 'number') return value > 0 && TIME_FIELDS.has(field) ? replace({ field, atMs: value }) : value;
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array || field === 'spec') return value;
  if (Array.isArray(value)) return value.map((item) => mapTimestamps(item, replace));
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([name, part]) => [name, mapTimestamps(part, replace, name)]));
}

function timestampsOf(object: object): readonly Timestamp[] {
  const found: Timestamp[] = [];
  mapTimestamps(object, (timestamp) => found.push(timestamp));
  return found;
}

function withoutTimes(object: object): unknown {
  return mapTimestamps({ ...object, meta: undefined }, () => 1);
}
