import type { SeededRandom } from '@skep/base';
import {
  type ContainerEngine,
  type ContainerInspection,
  type ContainerUsage,
  EngineError,
  type EngineEvent,
  type EngineReach,
} from '@skep/ports';
import { FakeEngine } from '../fake-engine.ts';
import { Feed } from '../feed.ts';
import type { EngineConditions, EngineFault } from './engine-conditions.ts';
import { SimEngineClient } from './sim-engine-client.ts';
import type { SimProcess } from './sim-process.ts';
import type { SimScheduler } from './sim-scheduler.ts';

const CALL_MS_MAX = 200;
const HANG_MS_MAX = 8_000;
/** Of hangs, those that nobody would wait for. */
const LONG_HANG_SHARE = 0.2;
const LONG_HANG_MS_MIN = 60_000;
const LONG_HANG_MS_MAX = 180_000;
const REFUSAL_MS = 1;
/** Most programs end soon after their stop signal. */
const STOP_MS_MAX = 1_000;
/** Some do not, and are killed when their grace is over. */
const DEAF_PROGRAM_SHARE = 0.1;
const PULL_MS_MAX = 500;
const SLOW_PULL_MS_MAX = 15_000;
/** As in the adapter of the real engine: a pull that stands still for so long is given up. */
const PULL_STALL_MS = 60_000;
const STUCK_PULL_SHARE = 0.3;
const EVENT_MS_MAX = 20;
const LATE_EVENT_MS_MAX = 5_000;
/** Of a program that was killed. */
const EXIT_CODE_KILLED = 137;
/** Of one that ends when it is asked to. */
const EXIT_CODE_TERMINATED = 143;

const DEEDS = ['container-vanished', 'container-died', 'container-stopped', 'container-renamed'] as const;

/** A request to the engine. */
export interface EngineCall<T> {
  /** Completes "cannot ...". */
  readonly what: string;
  /** Id or name. While a call about a container hangs, all others about it do. */
  readonly container?: string;
  readonly deadlineMs: number;
  /** Beyond what any call takes. */
  readonly workMs?: number;
  /** Whether the engine goes on with it when its caller has given up or died. */
  readonly outlivesCaller: boolean;
  readonly signal: AbortSignal;
  readonly act: () => Promise<T>;
}

interface EventReader {
  readonly process: SimProcess;
  readonly feed: Feed<EngineEvent | EngineReach>;
  lastArrivalMs: number;
}

export interface SimEngineDependencies {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly conditions: EngineConditions;
  /** Whether any registry has the image. */
  readonly canPull: (image: string) => boolean;
  /** What a container that runs has used since its start, and uses now. Absent: next to nothing. */
  readonly usageOf?: (container: ContainerInspection) => ContainerUsage;
  /** Hears of each fault that came to pass. */
  readonly note: (fault: EngineFault) => void;
}

/**
 * A container engine on virtual time, as slow, deaf and refractory as its conditions have it. It outlives the programs
 * that call it, and does what it was asked for last whether or not somebody still listens.
 */
export class SimEngine {
  /** What is so, without delay or fault: for the world around. Programs reach the engine through `of`. */
  readonly truth = new FakeEngine();
  conditions: EngineConditions;
  private readonly parts: SimEngineDependencies;
  private isDown = false;
  /** Another one after each time that it was down. */
  private epoch = 0;
  /** Breaks off each call under way. */
  private readonly underWay = new Set<() => void>();
  private readonly readers = new Set<EventReader>();
  private readonly blockedUntilMs = new Map<string, number>();
  private troubledUntilMs = 0;
  private renameCount = 0;

  constructor(parts: SimEngineDependencies) {
    this.parts = parts;
    this.conditions = parts.conditions;
  }

  /** The engine as a program on its machine sees it. */
  of(process: SimProcess): ContainerEngine {
    return new SimEngineClient(this, process);
  }

  /** Whether it has refused, forgotten or held up anything at that time or since. */
  wasTroubledSince(atMs: number): boolean {
    return this.isDown || this.troubledUntilMs >= atMs;
  }

  /**
   * Carries out a call, or does not. What its caller hears comes to it as an event of its own process, so that a dead
   * one hears nothing.
   */
  call<T>(process: SimProcess, call: EngineCall<T>): Promise<T> {
    const { scheduler } = this.parts;
    const { signal, what, deadlineMs, outlivesCaller } = call;
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    // The first end counts.
    const end = (settle: () => void): void => {
      signal.removeEventListener('abort', cancel);
      settle();
    };
    const fail = (why: string): void => end(() => reject(unavailable(what, why)));
    const cancel = (): void => fail('it was cancelled');
    const breakOff = (): void => void scheduler.schedule(0, process, () => fail('the connection broke'));
    if (signal.aborted) cancel();
    else if (this.isDown) scheduler.schedule(REFUSAL_MS, process, () => fail('nobody listens'));
    else {
      signal.addEventListener('abort', cancel, { once: true });
      this.underWay.add(breakOff);
      const { epoch } = this;
      const durationMs = this.durationOf(call);
      if (durationMs > deadlineMs) {
        scheduler.schedule(deadlineMs, process, () => fail(`there was no answer within ${deadlineMs} ms`));
      }
      scheduler.schedule(durationMs, outlivesCaller ? undefined : process, () => {
        // It has been down since, and remembers nothing.
        if (this.epoch !== epoch) return;
        this.underWay.delete(breakOff);
        if (!outlivesCaller && signal.aborted) return;
        void this.work(call).then((settled) => {
          const tell = (): void => end(() => (settled.isDone ? resolve(settled.value) : reject(settled.error)));
          if (outlivesCaller) scheduler.schedule(0, process, tell);
          else tell();
        });
      });
    }
    return promise;
  }

  /** How long a pull takes, and whether it then stands still for good. */
  drawPull(): { readonly takesMs: number; readonly isStuck: boolean } {
    const { random } = this.parts;
    if (!this.happens(this.conditions.stallChance, 'pull-stall')) {
      return { takesMs: random.nextFloat() * PULL_MS_MAX, isStuck: false };
    }
    const isStuck = random.chance(STUCK_PULL_SHARE);
    return { takesMs: isStuck ? PULL_STALL_MS : random.nextFloat() * SLOW_PULL_MS_MAX, isStuck };
  }

  /** How long a program goes on after its stop signal. */
  drawStopMs(gracePeriodMs: number): number {
    const { random } = this.parts;
    if (random.chance(DEAF_PROGRAM_SHARE)) return gracePeriodMs;
    return random.nextFloat() * Math.min(gracePeriodMs, STOP_MS_MAX);
  }

  /** Puts the image where a pull finds it, if any registry has it. */
  publish(image: string): void {
    if (this.parts.canPull(image)) this.truth.registry.add(image);
  }

  /** What a container uses; undefined of one that does not run. */
  measure(id: string): ContainerUsage | undefined {
    const found = this.truth.all.find((container) => container.id === id);
    if (found?.status !== 'running') return undefined;
    return this.parts.usageOf?.(found) ?? { cpuNanos: 1, memoryBytes: 1 };
  }

  /** Tells of containers that carry the label, as far as it tells, until the signal aborts. */
  events(process: SimProcess, label: string, signal: AbortSignal): AsyncIterable<EngineEvent | EngineReach> {
    const reader: EventReader = { process, feed: new Feed(), lastArrivalMs: 0 };
    this.readers.add(reader);
    const unfollow = this.truth.follow(label, (event) => this.tell(reader, event));
    const leave = (): void => {
      unfollow();
      this.readers.delete(reader);
    };
    process.onDeath(leave);
    signal.addEventListener(
      'abort',
      () => {
        leave();
        reader.feed.end();
      },
      { once: true },
    );
    return reader.feed.read();
  }

  get hasEverStopped(): boolean {
    return this.epoch > 0;
  }

  /** Its process ends. Its containers do too, unless it is set to leave them running (`live-restore`). */
  stop({ keepsContainers }: { readonly keepsContainers: boolean }): void {
    if (this.isDown) return;
    this.isDown = true;
    this.epoch += 1;
    for (const breakOff of this.underWay) breakOff();
    this.underWay.clear();
    this.blockedUntilMs.clear();
    this.announce('interrupted');
    if (!keepsContainers) this.endAll();
  }

  start(): void {
    if (!this.isDown) return;
    this.isDown = false;
    this.noteTrouble(0);
    this.announce('resynchronise');
  }

  /** Somebody meddles with a container that runs, or its program ends: nobody has ordered it. */
  meddle(): void {
    const { random, note } = this.parts;
    const running = this.truth.all.filter(({ status }) => status === 'running');
    if (running.length === 0) return;
    const { name } = random.pick(running);
    // Only the engine can do the others.
    const deed = this.isDown ? 'container-died' : random.pick(DEEDS);
    note(deed);
    switch (deed) {
      case 'container-vanished':
        this.truth.destroy(name);
        return;
      case 'container-renamed':
        this.renameCount += 1;
        this.truth.rename(name, `renamed-${this.renameCount}`);
        return;
      case 'container-died':
        this.truth.exit(name, 1);
        return;
      case 'container-stopped':
        this.truth.exit(name, EXIT_CODE_TERMINATED);
    }
  }

  /** All programs on its machine end at once. */
  endAll(): void {
    for (const { name, status } of this.truth.all) if (status === 'running') this.truth.exit(name, EXIT_CODE_KILLED);
  }

  private async work<T>(call: EngineCall<T>): Promise<Settled<T>> {
    const { errorChance, lostAnswerChance } = this.conditions;
    if (this.happens(errorChance, 'engine-error')) {
      this.noteTrouble(0);
      // As the adapter of the real engine has it: a change that it refuses will not work by trying again.
      const retry = call.outlivesCaller ? 'terminal' : 'temporary';
      return { isDone: false, error: new EngineError('failed', `cannot ${call.what}: status 500`, retry) };
    }
    try {
      const value = await call.act();
      if (!this.happens(lostAnswerChance, 'answer-lost')) return { isDone: true, value };
      return { isDone: false, error: unavailable(call.what, 'the connection broke') };
    } catch (error) {
      return { isDone: false, error: error as Error };
    }
  }

  private durationOf({ container, workMs = 0 }: EngineCall<unknown>): number {
    const { scheduler, random } = this.parts;
    const usualMs = random.nextFloat() * CALL_MS_MAX + workMs;
    const hangMs = this.happens(this.conditions.hangChance, 'engine-hang') ? this.hangMs() : 0;
    if (hangMs > 0) this.noteTrouble(hangMs);
    if (container === undefined || (hangMs === 0 && this.blockedUntilMs.size === 0)) return usualMs + hangMs;
    const id = this.truth.all.find((one) => one.id === container || one.name === container)?.id ?? container;
    const freeInMs = Math.max(0, (this.blockedUntilMs.get(id) ?? 0) - scheduler.nowMs);
    if (freeInMs === 0) this.blockedUntilMs.delete(id);
    const durationMs = freeInMs + hangMs + usualMs;
    if (hangMs > 0) this.blockedUntilMs.set(id, scheduler.nowMs + durationMs);
    return durationMs;
  }

  private hangMs(): number {
    const { random, note } = this.parts;
    if (!random.chance(LONG_HANG_SHARE)) return random.nextFloat() * HANG_MS_MAX;
    note('engine-hang-for-minutes');
    return random.nextInt(LONG_HANG_MS_MIN, LONG_HANG_MS_MAX);
  }

  private tell(reader: EventReader, event: EngineEvent | EngineReach): void {
    const { lostEventChance, doubleEventChance, lateEventChance } = this.conditions;
    // Nobody hears what happens while the engine is away, nor does it remember.
    if (this.isDown || this.happens(lostEventChance, 'event-lost')) return;
    const { random } = this.parts;
    const isLate = this.happens(lateEventChance, 'event-late');
    this.deliver(reader, event, random.nextFloat() * (isLate ? LATE_EVENT_MS_MAX : EVENT_MS_MAX));
    if (!this.happens(doubleEventChance, 'event-twice')) return;
    // Of a reader that has connected anew since.
    const again = (): void => reader.feed.give(event);
    this.parts.scheduler.schedule(random.nextFloat() * LATE_EVENT_MS_MAX, reader.process, again);
  }

  /** In order: the stream is one. */
  private deliver(reader: EventReader, event: EngineEvent | EngineReach, inMs: number): void {
    const { scheduler } = this.parts;
    reader.lastArrivalMs = Math.max(reader.lastArrivalMs, scheduler.nowMs + inMs);
    scheduler.schedule(reader.lastArrivalMs - scheduler.nowMs, reader.process, () => reader.feed.give(event));
  }

  private announce(action: EngineReach['action']): void {
    for (const reader of this.readers) this.deliver(reader, { action }, 0);
  }

  private happens(chance: number, fault: EngineFault): boolean {
    if (!this.parts.random.chance(chance)) return false;
    this.parts.note(fault);
    return true;
  }

  private noteTrouble(forMs: number): void {
    this.troubledUntilMs = Math.max(this.troubledUntilMs, this.parts.scheduler.nowMs + forMs);
  }
}

type Settled<T> = { readonly isDone: true; readonly value: T } | { readonly isDone: false; readonly error: Error };

function unavailable(what: string, why: string): EngineError {
  return new EngineError('unavailable', `cannot ${what}: ${why}`, 'temporary');
}
